/**
 * The record of a restore of PVC data: a ConfigMap in the region. It has all that is needed to put the original volumes
 * back, so that this works after the DRExecution or its scenario was deleted. Its name allows one restore per scenario.
 */
import { z } from 'zod';
import { parseJson, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { RESTORE_RECORD_PREFIX, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { memberCopy } from '../../domain/data/startup/members.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent, listOf } from '../../system/kube/requests.ts';
import { CONFIG_MAPS } from '../../system/kube/resource-types.ts';
import { type DrTestOwner, drTestMetadata, drTestOwnerOf } from '../dr-test/ownership.ts';
import type { FenceTarget } from '../fencing/fence.ts';

const RECORD_LABEL = 'antipode.dev/pvc-restore';

const pvcList = z.array(z.custom<KubeObject>((pvc) => textAt(pvc, 'metadata', 'name') !== undefined));

const content = z.object({
  /** Identifies the execution, and the volumes that are filled for it. */
  id: z.string(),
  execution: z.string(),
  scenario: z.object({ namespace: z.string(), name: z.string() }),
  /** Only in `Stopped` can a PVC be missing or half swapped. From `Settled` on, the PVCs keep the volumes that they have. */
  state: z.enum(['Filling', 'Stopped', 'Settled', 'Released']),
  /** As they were before the swap. */
  pvcs: pvcList,
  /** CloudNativePG's PVCs as they were in the recovery point, or before the restore that is undone. Their labels name its primary. */
  instances: pvcList.optional(),
  /** The Pods that were stopped, or their controllers, as `Kind/namespace/name`. */
  members: z.array(z.string()),
  /** The databases on the new volumes. */
  copies: z.array(memberCopy).readonly().optional(),
  /** The reclaim policy that the volume of each PVC ends up with, by `namespace/name`. */
  reclaimPolicies: z.record(z.string(), z.enum(['Retain', 'Delete'])).optional(),
  /** What a rollback waits for, for the scenario's status. */
  waitsFor: z.string().optional(),
});
type Content = z.infer<typeof content>;

export interface RestoreRecord extends Content {
  readonly object: KubeObject;
}

export const recordName = (scenario: ScenarioName): string =>
  `${RESTORE_RECORD_PREFIX}${scenarioLabel(scenario)}`;

/** @returns undefined if it is damaged, or another ConfigMap */
export function parseRecord(object: KubeObject | undefined): RestoreRecord | undefined {
  const { data } = content.safeParse(parseJson(textAt(object, 'data', 'record') ?? ''));
  if (object === undefined || data === undefined) return undefined;
  // Without its label and its owner, no cleanup would ever end it.
  const isWhole =
    object.metadata.name === recordName(data.scenario) &&
    object.metadata.labels?.[RECORD_LABEL] === data.id &&
    drTestOwnerOf(object) !== undefined;
  return isWhole ? { ...data, object } : undefined;
}

/** @returns undefined if it is missing or damaged. @throws KubeError */
export const readRestoreRecord = async (
  { cluster, scenario }: FenceTarget,
  signal: AbortSignal,
): Promise<RestoreRecord | undefined> =>
  parseRecord(
    await cluster.get(CONFIG_MAPS, { namespace: MOVER_NAMESPACE, name: recordName(scenario) }, signal),
  );

/** @throws KubeError */
export const listRestoreRecords = async (
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly RestoreRecord[]> =>
  (
    await listOf(cluster, CONFIG_MAPS, { namespace: MOVER_NAMESPACE, labelSelector: RECORD_LABEL }, signal)
  ).flatMap((object) => parseRecord(object) ?? []);

/** Does nothing if the scenario has a record. @throws KubeError */
export async function createRestoreRecord(
  cluster: Cluster,
  record: Content,
  owner: DrTestOwner,
  signal: AbortSignal,
): Promise<void> {
  const metadata = {
    namespace: MOVER_NAMESPACE,
    name: recordName(record.scenario),
    labels: { [RECORD_LABEL]: record.id, [SCENARIO_LABEL]: scenarioLabel(record.scenario) },
    annotations: drTestMetadata(record.id, owner).annotations,
  };
  const data = { record: JSON.stringify(record) };
  await createIfAbsent({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }, cluster, signal);
}

/** @throws KubeError, with code Conflict if the record has changed since it was read */
export async function updateRestoreRecord(
  { cluster }: FenceTarget,
  { object, ...before }: RestoreRecord,
  change: Partial<Content>,
  signal: AbortSignal,
): Promise<RestoreRecord> {
  const record = { ...before, ...change };
  const patch = {
    metadata: { resourceVersion: object.metadata.resourceVersion },
    data: { record: JSON.stringify(record) },
  };
  return { ...record, object: await cluster.mergePatch(CONFIG_MAPS, object.metadata, patch, signal) };
}
