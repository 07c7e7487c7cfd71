/** An operator that copies metadata into its Pod template gets no reason from Antipode to restart the application. */
import { at } from '../../../src/api/fields.ts';
import {
  DESIRED_DIGEST_ANNOTATION,
  IDENTITY_PENDING_ANNOTATION,
  RECOVERY_POINT_ANNOTATION,
  SOURCE_UID_ANNOTATION,
} from '../../../src/api/ownership.ts';
import type { World } from '../world/world.ts';

export function watchTemplates(world: World): void {
  for (const { api, name } of world.regions)
    api.onChange(({ old, object }) => {
      if (object.kind !== 'StatefulSet' || object.metadata.namespace !== 'login') return;
      const template = JSON.stringify(at(object, 'spec', 'template'));
      // A copy has these two from its creation on. The user's own resource would get them while it has a workload.
      const lasting = name === 'west' ? [SOURCE_UID_ANNOTATION, DESIRED_DIGEST_ANNOTATION] : [];
      const copied = [RECOVERY_POINT_ANNOTATION, IDENTITY_PENDING_ANNOTATION, ...lasting].find((key) =>
        template.includes(key),
      );
      world.judge('bookkeeping-copied', copied && `the Pod template in ${name} has ${copied}`);
      if (old === undefined || template === JSON.stringify(at(old, 'spec', 'template'))) return;
      world.judge(
        'restarted-after-move',
        api.get('Pod', 'login', 'web-0') !== undefined &&
          `the Pod template in ${name} changed while its Pod ran`,
      );
    });
}
