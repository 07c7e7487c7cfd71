/** VeleroDataMover: the data moves as part of a Velero Backup and Restore, which the velero engine runs. */

import { objectKey, parseRefKey } from '../../../api/object.ts';
import { classifyDataMoverPvc } from '../../../domain/data/volumes/pvc-data-state.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { withSourceOf } from '../place/pre-bind.ts';
import { confirmation, finishingWith, type ReplicationMethod } from './method.ts';

export const veleroDataMoverMethod: ReplicationMethod = {
  prepare: async () =>
    finishingWith(
      async (claims) =>
        new Map(
          claims.map(({ surveyed }) => [objectKey(surveyed.claim), 'only a Velero Backup can copy it']),
        ),
    ),
  // Velero's repository cannot be read from here. A DR test is the evidence that it restores.
  verify: async () => confirmation(),
  // Velero creates the PVC without its data source.
  provide: async (_volume, claim, existing) => ({ object: existing ? withSourceOf(claim, existing) : claim }),
  prove: async (volume, manifest, { target }, signal) => {
    const { namespace = '', name = '' } = parseRefKey(volume.claim) ?? {};
    return classifyDataMoverPvc(await getOne(target, PVCS, { namespace, name }, signal), manifest.name);
  },
};
