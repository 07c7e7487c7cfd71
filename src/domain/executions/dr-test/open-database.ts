/** Selects the objects that run one database of a recovery point, and says how to connect to its copy. Pure. */
import { objectKey, parseRefKey } from '../../../api/object.ts';
import type { DatabasesSpec } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { firstFew } from '../../base/first-few.ts';
import { companionsOf } from '../../data/databases/consistency-groups.ts';
import { profilesOf } from '../../data/databases/profiles.ts';
import { drTestNamespace } from '../../data/transforms/test-namespaces.ts';
import { mountsPvc } from '../../data/volumes/pvc-users.ts';
import { isCopied } from '../../data/volumes/storage.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { keepsPodsRunning } from '../../objects/pod-template.ts';
import type { PointView } from '../../objects/point-format/point.ts';
import type { DrTest } from '../../records/scenario/test-namespace.ts';

/** @returns why there is none, with the PVCs that have one */
export function databaseOn(
  key: string,
  { manifest, object }: PointView<'name' | 'objects' | 'volumes'>,
  { id, databases }: { readonly id: string; readonly databases: DatabasesSpec | undefined },
): NonNullable<DrTest['database']> | string {
  const copies = (manifest.volumes ?? []).filter((one) => isCopied(one) && one.databases !== undefined);
  const [database] = copies.find(({ claim }) => claim === key)?.databases ?? [];
  if (database === undefined) {
    const known = copies.map(({ claim }) => pvcNameFromKey(claim));
    return `recovery point ${manifest.name} has no database on ${key}. PVCs with one: ${firstFew(known, 10) || 'none'}. For other software, use kubectl dr test --keep-for 4h`;
  }
  // A member of a cluster may not answer without the others.
  const claims = [key, ...companionsOf([key], copies).map(({ claim }) => claim)];
  const { namespace = '' } = parseRefKey(key) ?? {};
  const workloadsOn = (claim: string) =>
    manifest.objects.flatMap(({ key: owner, pods = [] }) => {
      const name = parseRefKey(claim)?.name ?? '';
      const found = parseRefKey(owner)?.namespace === namespace ? object(owner) : undefined;
      const hadPod = pods.some(({ mounts = [] }) => mounts.some((mount) => mount.claims.includes(name)));
      return found && keepsPodsRunning(found) && (hadPod || mountsPvc(found, name)) ? found : [];
    });
  // Only the Pods of StatefulSets and operators keep their names.
  const deployment = workloadsOn(key).find(
    ({ kind, metadata }) => kind === 'Deployment' && database.pod.startsWith(`${metadata.name}-`),
  );
  const pod = deployment === undefined ? database.pod : `deploy/${deployment.metadata.name}`;
  const kubectl = `kubectl -n ${drTestNamespace(id, namespace)}`;
  const [port] = profilesOf(databases).find(({ name }) => name === database.profile)?.match?.ports ?? [];
  const forward = port === undefined ? '' : `, or ${kubectl} port-forward ${pod} ${port}`;
  return {
    objects: [...new Set([...claims, ...claims.flatMap(workloadsOn).map(objectKey)])],
    connect: `${kubectl} exec -it ${pod} -c ${database.container} -- sh${forward}`,
  };
}
