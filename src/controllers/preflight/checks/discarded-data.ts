/** Finds workloads that are configured to replace their restored data when they start. */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import { objectKey } from '../../../api/object.ts';
import { objectsIn, type Point } from '../../../domain/data/platform/needs.ts';
import { containersOf, podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';

/** Bitnami's etcd does so in a member that finds no majority, which is how every restored cluster starts. */
const loadsSnapshot = (variable: unknown): boolean =>
  textAt(variable, 'name') === 'ETCD_DISASTER_RECOVERY' &&
  /^(yes|true|1)$/i.test(textAt(variable, 'value') ?? '');

export const discardedData = ({ point }: { readonly point: Point }): readonly Finding[] =>
  objectsIn(point)
    .filter((object) => (numberAt(object, 'spec', 'replicas') ?? 1) > 1)
    .filter((object) =>
      podTemplatesOf(object)
        .flatMap((template) => containersOf(template))
        .some(({ container }) => arrayAt(container, 'env').some(loadsSnapshot)),
    )
    .map((object) => ({
      object: objectKey(object),
      reason: 'DiscardsRestoredData',
      message:
        'with ETCD_DISASTER_RECOVERY, its members replace their data with their last scheduled snapshot when they all restart. Every move and rollback would lose the later writes',
      remedy: 'set disasterRecovery.enabled=false in its chart, and run kubectl dr capture',
    }));
