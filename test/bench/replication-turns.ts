/** Utilities for benchmark rounds: alternating the order, timing, and running Velero backups and restores. */
import { textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { millis } from '../../src/domain/base/time.ts';
import { systemClock } from '../../src/system/clock.ts';
import type { Cluster } from '../../src/system/kube/cluster.ts';
import { createIfAbsent } from '../../src/system/kube/requests.ts';
import type { World } from './replication-world.ts';

const signal = new AbortController().signal;
/** The polling interval, which bounds how late a completion is noticed. */
export const POLL_INTERVAL = millis(50);
const VELERO_API = 'velero.io/v1';

/** Runs both functions in sequence, in the order that `firstFirst` selects, and returns the result of `second`. */
export async function inTurn<T>(
  firstFirst: boolean,
  first: () => Promise<void>,
  second: () => Promise<T>,
): Promise<T> {
  if (firstFirst) await first();
  const answer = await second();
  if (!firstFirst) await first();
  return answer;
}

export async function timed<T>(work: () => Promise<T>): Promise<readonly [answer: T, seconds: number]> {
  const begun = performance.now();
  const answer = await work();
  return [answer, (performance.now() - begun) / 1000];
}

/** Returns the seconds until the Backup is Completed. It is then copied to the recovery region, which is not timed. */
export async function backUp(
  { source, recovery, velero }: World,
  name: string,
  spec: KubeObject['spec'],
): Promise<number> {
  const metadata = { name, namespace: velero.source.namespace };
  const wanted = { apiVersion: VELERO_API, kind: 'Backup', metadata, spec };
  const [backup, seconds] = await timed(() => completed(source, wanted));
  const { labels = {}, annotations = {} } = backup.metadata;
  await createIfAbsent({ ...backup, metadata: { ...metadata, labels, annotations } }, recovery, signal);
  return seconds;
}

/** Restores a namespace from a Backup under a new name. @throws Error if the Restore fails */
export async function restoreByVelero(
  { recovery, velero }: World,
  backupName: string,
  namespace: { readonly from: string; readonly to: string },
): Promise<void> {
  await completed(recovery, {
    apiVersion: VELERO_API,
    kind: 'Restore',
    metadata: { name: backupName, namespace: velero.recovery.namespace },
    spec: {
      backupName,
      includedNamespaces: [namespace.from],
      namespaceMapping: { [namespace.from]: namespace.to },
    },
  });
}

/** Creates a Backup or Restore, and returns it once it is Completed. @throws Error if it fails */
async function completed(cluster: Cluster, wanted: KubeObject): Promise<KubeObject> {
  const { metadata } = await cluster.create(wanted, signal);
  const type = await cluster.typeFor(wanted, signal);
  if (type === undefined) throw new Error(`${wanted.kind} is not served`);
  const key = { name: metadata.name, namespace: metadata.namespace ?? '' };
  for (;;) {
    const found = await cluster.get(type, key, signal);
    const phase = textAt(found, 'status', 'phase') ?? '';
    if (found !== undefined && phase === 'Completed') return found;
    if (/Fail/.test(phase)) throw new Error(`Velero's ${wanted.kind} ${key.name} ended as ${phase}`);
    await systemClock.sleep(POLL_INTERVAL, signal);
  }
}
