/**
 * Protects the data in a cluster that is to be disconnected: asks the rule for deleting about it, and captures it
 * again.
 */
import type { KubeObject } from '../../api/object.ts';
import { KEPT_LABEL, PURPOSE_LABEL, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drExecutionKind } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { storedExecution, storedScenario } from '../../api/v1alpha1/stored.ts';
import {
  type Backup,
  type Data,
  mayDelete,
  releaseCommand,
  retainedData,
} from '../../domain/executions/deletion/may-delete.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import { effectiveSpec, orientedRegions } from '../../domain/records/scenario/reverse-replication.ts';
import { CONTENT, MOVER_INPUT_LABEL } from '../../replication/volumes/kinds.ts';
import { findTemporaries } from '../../replication/volumes/mover/cleanup.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listOf } from '../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES } from '../../system/kube/resource-types.ts';
import { createExecution } from '../commands/create-execution.ts';
import { executionName } from '../commands/start-execution.ts';
import { describe, liveObject, type Run, waitUntil } from './wait.ts';

type Found = readonly [what: string, data: Data, remedy?: string];

const UNIQUE: Data = { kind: 'Regional', isDuplicate: false, scenario: undefined };

/** Whether the region gets the scenario's copies, and may have one. */
export function isRecoveryRegionOf(region: string, object: KubeObject): boolean {
  const { spec, status = {} } = storedScenario(object);
  const { recoveryPoints = [], missingPoints = [], acceptedSpec = spec, placement } = status;
  return (
    orientedRegions(acceptedSpec, placement).to === region && recoveryPoints.length + missingPoints.length > 0
  );
}

/** What a scenario's status says that the region has. */
function recordedIn(region: string, object: KubeObject, scenario: Backup | undefined): readonly Found[] {
  const [name, { status = {} }] = [describe(object), storedScenario(object)];
  const { recoveryPoints = [], setAside = [], volumes = [], placement } = status;
  const found: Found[] = [];
  if (isRecoveryRegionOf(region, object))
    found.push([`its copy of ${name}`, { kind: 'Regional', isDuplicate: true, scenario }]);
  for (const { volume } of setAside.filter((one) => one.region === region && one.state !== 'InStore'))
    found.push([`${volume} of ${name}`, UNIQUE, 'restore it, or confirm the deletion']);
  // The snapshots of a point that is not in the store are in the region that took them. VolSync takes them in the other.
  const isSynced = volumes.some((one) => one?.strategy === 'VolSync');
  for (const point of recoveryPoints)
    if (point.dataRegion && (point.sourceRegion === region || (isSynced && point.dataRegion === region)))
      found.push([`its snapshot for ${point.name}`, UNIQUE, 'delete that RecoveryPoint']);
  if (placement?.left?.region === region && placement.settled !== true && !placement.departure?.lossless)
    found.push([`what ${name} has left`, UNIQUE, 'wait until it is fenced']);
  return found;
}

/**
 * @param cluster the region's, if the user has named its context
 * @returns why it may have the last copy of some data. @throws KubeError
 */
export async function lastCopiesIn(
  region: string,
  cluster: Cluster | undefined,
  scenarios: readonly KubeObject[],
  { clock, signal }: Run,
): Promise<readonly string[]> {
  const backups = new Map<string, Backup | undefined>();
  const found: Found[] = [];
  for (const object of scenarios) {
    const { namespace = '', name } = object.metadata;
    const status = drScenarioStatus.safeParse(object['status']).data ?? {};
    const spec = effectiveSpec(status);
    const backup = spec && { spec, status, now: clock.now() };
    backups.set(scenarioLabel({ namespace, name }), backup);
    found.push(...recordedIn(region, object, backup));
    for (const { volume, ...one } of cluster === undefined ? (status.retainedVolumes ?? []) : [])
      if (one.region === region) found.push([`PersistentVolume ${volume}`, UNIQUE, releaseCommand(volume)]);
  }
  if (cluster !== undefined) {
    for (const volume of await listOf(cluster, PERSISTENT_VOLUMES, { labelSelector: KEPT_LABEL }, signal)) {
      const data = retainedData(volume, backups.get(volume.metadata.labels?.[KEPT_LABEL] ?? ''));
      found.push([describe(volume), data, releaseCommand(volume.metadata.name)]);
    }
    const labelSelector = `${PURPOSE_LABEL}=point,!${MOVER_INPUT_LABEL}`;
    for (const content of await listOf(cluster, CONTENT, { labelSelector }, signal))
      if (!backups.has(content.metadata.labels?.[SCENARIO_LABEL] ?? ''))
        found.push([`${describe(content)} of a deleted scenario`, UNIQUE]);
    for (const { object, role, scenario: label } of await findTemporaries(cluster, signal))
      if (['staging-volume', 'set-aside', 'hand-over'].includes(role))
        found.push([
          `${describe(object)} of ${label}`,
          { kind: 'Regional', isDuplicate: true, scenario: backups.get(label) },
        ]);
  }
  return found.flatMap(([what, data, remedy]) => {
    const verdict = mayDelete(what, data);
    if (verdict.isGranted) return [];
    return `${what} may be the last copy, because ${verdict.because}${remedy === undefined ? '' : ` (${remedy})`}`;
  });
}

/**
 * Captures scenarios before their recovery cluster goes, because a capture checks the store, and a status may be hours old.
 * @returns the failures. @throws InstallError, KubeError
 */
export async function captureAll(
  scenarios: readonly KubeObject[],
  objective: Cluster,
  run: Run,
): Promise<readonly string[]> {
  const executions = scenarios.map(({ metadata: { namespace = '', name } }) => ({
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: { namespace, name: executionName(name, run.clock.now()) },
    spec: { scenario: name, kind: 'Capture', reason: 'region disconnect' },
  }));
  for (const execution of executions) await createExecution(objective, execution, run.signal);
  const failures: string[] = [];
  for (const execution of executions)
    await waitUntil(run, async () => {
      const { status } = storedExecution((await liveObject(objective, execution, run.signal)) ?? execution);
      if (!isEndPhase(status?.phase)) return `${describe(execution)} has not ended`;
      if (status?.phase !== 'Succeeded')
        failures.push(
          `the store may lack good data, because ${describe(execution)} did not succeed (${status?.message})`,
        );
      return undefined;
    });
  return failures;
}
