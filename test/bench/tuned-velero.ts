/** Removes the limits and the long polling intervals of a Velero that is installed on kind. */
import { TUNING } from '../../hack/harness/velero-server.ts';
import type { Cluster } from '../../hack/lab/types.ts';

const FLAGS = [...TUNING, '--item-operation-sync-frequency=1s', '--backup-sync-period=10s'];
const CONTAINER = '/spec/template/spec/containers/0';

export async function tuneVelero(region: Cluster): Promise<void> {
  const kubectl = (...args: string[]): Promise<string> => region.kubectl(['-n', 'velero', ...args]);
  const patch = [
    { op: 'replace', path: `${CONTAINER}/resources`, value: { requests: { cpu: '50m' } } },
    ...FLAGS.map((value) => ({ op: 'add', path: `${CONTAINER}/args/-`, value })),
  ];
  await kubectl('patch', 'deployment/velero', '--type=json', '-p', JSON.stringify(patch));
  await kubectl('rollout', 'status', 'deployment/velero');
  await kubectl('wait', 'bsl/default', '--for=jsonpath={.status.phase}=Available', '--timeout=5m');
}
