/**
 * Reads the application's Pods and data in one region, and writes on behalf of its simulated Pod. Every region that
 * runs the Pod accepts writes, whether or not it is the active one.
 */
import { nextRow } from '../../hack/harness/writer-rows.ts';
import type { ApiClient } from '../../hack/lab/processes/api-client.ts';
import { arrayAt, at, fieldsAt, textAt } from '../../src/api/fields.ts';
import type { Data, RegionSample, Write } from './history.ts';
import { appendRow, hasLedger, rowsIn } from './volume.ts';

export interface WriteRequest {
  readonly rows: number;
  /** A key to add to the ConfigMap. */
  readonly edit?: string;
}

/**
 * @param record receives every write, even if the region is lost before it is acknowledged
 * @returns the state before the writes
 * @throws Error if the region does not respond
 */
export async function observeRegion(
  api: ApiClient,
  namespace: string,
  request: WriteRequest,
  record: (write: Write) => void,
): Promise<RegionSample> {
  const base = `/api/v1/namespaces/${namespace}`;
  const get = async (path: string): Promise<unknown> =>
    JSON.parse(await api.ok('GET', path, undefined, [404]));
  const runningPods = async (): Promise<readonly unknown[]> =>
    arrayAt(await get(`${base}/pods`), 'items').filter((pod) => textAt(pod, 'status', 'phase') === 'Running');
  const pods = await runningPods();
  if (pods.length === 0) return { pods: 0 };
  const [service, settings, pvc] = await Promise.all(
    ['services/db', 'configmaps/settings', 'persistentvolumeclaims/db'].map((path) => get(`${base}/${path}`)),
  );
  const address = textAt(arrayAt(service, 'status', 'loadBalancer', 'ingress')[0], 'ip');
  const bound = await get(`/api/v1/persistentvolumes/${textAt(pvc, 'spec', 'volumeName')}`);
  const volume = textAt(bound, 'spec', 'csi', 'volumeAttributes', 'path');
  if (volume === undefined) return { pods: pods.length, address };
  const found = await rowsIn(volume);
  const data: Data = {
    volume,
    lastRow: found.last?.checksum,
    isIntact: found.corrupt.length === 0 && found.firstMissing === undefined && hasLedger(volume),
    edits: Object.keys(fieldsAt(settings, 'data') ?? {}),
  };
  const writer = writersAmong(pods)[0];
  if (writer === undefined) return { pods: pods.length, address, data };

  const writes: Write[] = [];
  let acknowledgedAt: number | undefined;
  try {
    for (let previous = found.last; writes.length < request.rows;) {
      const row = nextRow(previous, Date.now());
      await appendRow(volume, row);
      writes.push({ kind: 'row', id: row.checksum, parent: previous?.checksum, volume });
      previous = row;
    }
    // The ConfigMap is absent while a restore is in progress.
    if (request.edit !== undefined && textAt(settings, 'kind') === 'ConfigMap') {
      await api.ok('PATCH', `${base}/configmaps/settings`, { data: { [request.edit]: 'set' } });
      writes.push({ kind: 'edit', id: request.edit, volume });
    }
    // A Pod that still runs now was running during the writes, so they precede any fence.
    if (writersAmong(await runningPods()).includes(writer)) acknowledgedAt = Date.now();
  } finally {
    for (const write of writes) record({ ...write, acknowledgedAt });
  }
  return { pods: pods.length, address, data };
}

/** Returns the UIDs of the Pods that are not terminating. */
const writersAmong = (pods: readonly unknown[]): readonly string[] =>
  pods
    .filter((pod) => at(pod, 'metadata', 'deletionTimestamp') === undefined)
    .flatMap((pod) => textAt(pod, 'metadata', 'uid') ?? []);
