/** An operator that copies metadata into its Pod template gets no reason from Antipode to restart the application. */
import { at } from '../../../src/api/fields.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../src/api/ownership.ts';
import type { World } from '../world/world.ts';

export function watchTemplates(world: World): void {
  for (const { api, name } of world.regions)
    api.onChange(({ old, object }) => {
      if (object.kind !== 'StatefulSet' || object.metadata.namespace !== 'login') return;
      const template = JSON.stringify(at(object, 'spec', 'template'));
      world.judge(
        'bookkeeping-copied',
        template.includes(RECOVERY_POINT_ANNOTATION) && `the Pod template in ${name} names a recovery point`,
      );
      if (old === undefined || template === JSON.stringify(at(old, 'spec', 'template'))) return;
      world.judge(
        'restarted-after-move',
        api.get('Pod', 'login', 'web-0') !== undefined &&
          `the Pod template in ${name} changed while its Pod ran`,
      );
    });
}
