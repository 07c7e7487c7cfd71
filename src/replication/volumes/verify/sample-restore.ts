/**
 * Runs a sample restore: restores one PVC of a recovery point into a separate namespace of the recovery region, then
 * deletes it. A snapshot that is reported as ready does not guarantee that a volume can be provisioned from it.
 */

import { fieldsAt, omit } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { formatDuration, type Millis, millis } from '../../../domain/base/time.ts';
import {
  type MissingPrerequisite,
  provisioningFailure,
  provisioningNodeFor,
  storageClassFor,
  waitsForConsumer,
} from '../../../domain/data/volumes/provisioning.ts';
import {
  classifyPvcData,
  type ExpectedSnapshot,
  SELECTED_NODE,
} from '../../../domain/data/volumes/pvc-data-state.ts';
import { NODE_REQUEST_LABEL } from '../../../domain/executions/health/nodes.ts';
import { CHECK_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createIfAbsent, getOne, listOf } from '../../../system/kube/requests.ts';
import { NAMESPACES, NODES, PVCS, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { isRejection, orRejection } from '../../../system/request-outcome.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { pollUntil } from '../../../system/runtime/poll.ts';
import { pvcInRecovery } from '../choose/recovery-storage.ts';
import { anyClassOf } from '../choose/snapshot-class.ts';
import {
  createImport,
  groupOf,
  removeImport,
  type SnapshotCheck,
  type SnapshotImport,
} from '../fill/import.ts';
import { withSnapshotSource } from '../fill/pvc-data-sources.ts';
import { CONTENT, CSI_NODE, GROUP_CONTENT, ownerMetadataFor, SNAPSHOT } from '../kinds.ts';
import { discardVolumeOf } from '../persistent-volumes.ts';
import { MAX_EVENT_MESSAGE_LENGTH, readSnapshotChain, warningsAbout } from './snapshot-chain.ts';

const POLL_INTERVAL = millis(250);
const NODE_POLL_INTERVAL = millis(2000);

export type SampleResult =
  | { readonly kind: 'filled' }
  /** No volume can be provisioned from the snapshot. `message` names the PVC. */
  | { readonly kind: 'failed'; readonly message: string }
  /** The restore could not be attempted, or timed out. */
  | { readonly kind: 'unknown'; readonly message: string };

export interface Sample extends SnapshotCheck {
  /** All of the recovery point, to find the members of a group. */
  readonly volumes: readonly PointVolume[];
  readonly volume: PointVolume;
  /** The PVC in the source region. */
  readonly claim: KubeObject;
  readonly transforms: readonly TransformSpec[];
  /** A provisioning error ends the wait after this long. Default: the timeout. */
  readonly refusalAfter?: Millis;
}

export async function runLoggedSampleRestore(
  sample: Sample,
  log: Log,
  signal: AbortSignal,
): Promise<SampleResult> {
  const sampled = await runSampleRestore(sample, signal);
  const fields = { point: sample.point, claim: sample.volume.claim, cluster: sample.recovery.name };
  if (sampled.kind === 'filled') log.info(fields, 'sample restore succeeded; its volume was deleted');
  else log.warn({ ...fields, problem: sampled.message }, 'sample restore did not succeed');
  return sampled;
}

/** @throws KubeError if the recovery region is unreachable */
export async function runSampleRestore(sample: Sample, signal: AbortSignal): Promise<SampleResult> {
  const { recovery, volume, creator } = sample;
  if ((await getOne(recovery, NAMESPACES, { name: CHECK_NAMESPACE }, signal)) === undefined)
    return {
      kind: 'unknown',
      message: `${recovery.name} has no namespace ${CHECK_NAMESPACE} for a sample restore: install the region chart there`,
    };
  const { owner } = creator;
  const parts = [owner.namespace, owner.name];
  const name = distinctName(`antipode-check-${parts.join('-')}`, parts, 63);
  const { snapshot } = volume;
  if (snapshot === undefined) return { kind: 'unknown', message: `${volume.claim} has no snapshot` };
  const snapshotImport = {
    snapshot,
    content: name,
    ref: { namespace: CHECK_NAMESPACE, name },
    marks: ownerMetadataFor(creator, 'check', sample.point),
    snapshotClass: anyClassOf(snapshot.driver, sample.classes),
    group: groupOf(volume, sample.volumes),
  };
  const transformed = pvcInRecovery(sample.claim, sample.transforms);
  const target = await sampleTargetFor(transformed, sample, signal);
  if (target.kind === 'missing') return { kind: 'unknown', message: `${volume.claim}: ${target.message}` };
  await removeSample(snapshotImport, recovery, signal);
  if (!(await waitUntilDeleted(snapshotImport, sample, signal)))
    return {
      kind: 'unknown',
      message: `objects from the previous sample restore in ${CHECK_NAMESPACE} are still being deleted`,
    };
  try {
    const conflict = await createImport(snapshotImport, recovery, signal);
    if (conflict !== undefined) return { kind: 'unknown', message: `${conflict.cause}: ${conflict.remedy}` };
    const pvc = withSnapshotSource(samplePvc(transformed, snapshotImport, target.node), name, volume);
    const claim = await recovery.create(pvc, signal);
    return await waitUntilRestored(sample, claim, snapshotImport, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || !isRejection(error)) throw error;
    return { kind: 'unknown', message: error.message };
  } finally {
    if (!signal.aborted) await removeSample(snapshotImport, recovery, signal);
  }
}

/** @param node the node to provision the volume on; undefined unless the class is WaitForFirstConsumer */
function samplePvc(
  transformed: KubeObject,
  { ref, marks }: SnapshotImport,
  node: string | undefined,
): KubeObject {
  // The scheduler normally sets this for a Pod, but a sample restore has no Pod.
  const annotations = { ...marks.annotations, ...(node !== undefined && { [SELECTED_NODE]: node }) };
  const spec = omit(fieldsAt(transformed, 'spec'), ['volumeName', 'selector']);
  return { apiVersion: 'v1', kind: PVCS.kind, metadata: { ...ref, ...marks, annotations }, spec };
}

async function waitUntilRestored(
  { recovery, volume, timeout, refusalAfter = timeout, clock }: Sample,
  created: KubeObject,
  snapshotImport: SnapshotImport,
  signal: AbortSignal,
): Promise<SampleResult> {
  const { snapshot, content, ref } = snapshotImport;
  const expected: ExpectedSnapshot = {
    snapshot: ref.name,
    content,
    handle: snapshot.handle,
    annotationValue: '',
  };
  const { namespace = '', name } = created.metadata;
  const subject = `${volume.claim}: the sample restore from its snapshot in ${recovery.name}`;
  return pollUntil<SampleResult>({ clock, interval: POLL_INTERVAL }, signal, async (waited) => {
    const claim = (await getOne(recovery, PVCS, { namespace, name }, signal)) ?? created;
    const chain = await readSnapshotChain(claim, expected, recovery, signal);
    const dataState = classifyPvcData(chain, expected);
    if (dataState.kind === 'proven') return { kind: 'filled' };
    if (dataState.kind === 'refuted')
      return { kind: 'failed', message: `${subject} failed: ${dataState.message}` };
    if (waited >= Math.min(refusalAfter, timeout)) {
      const refusal = provisioningFailure(await warningsAbout(claim, recovery, signal));
      if (refusal !== undefined)
        return {
          kind: 'failed',
          message: `${subject} failed: ${refusal.slice(0, MAX_EVENT_MESSAGE_LENGTH)}`,
        };
    }
    if (waited < timeout) return undefined;
    return {
      kind: 'unknown',
      message: `${subject} was not ready after ${formatDuration(timeout)}: ${dataState.message}`,
    };
  });
}

/** Deletes the sample's PVC with its volume, and the imported snapshot objects. @throws KubeError */
async function removeSample(imported: SnapshotImport, recovery: Cluster, signal: AbortSignal): Promise<void> {
  const claim = await getOne(recovery, PVCS, imported.ref, signal);
  if (claim !== undefined) {
    await discardVolumeOf(claim, recovery, signal);
    await recovery.remove(PVCS, imported.ref, signal);
  }
  await removeImport(imported, recovery, signal);
}

/**
 * Waits for the previous sample's objects to finish terminating, so that they are not mistaken for the new ones.
 * @returns false on timeout
 */
async function waitUntilDeleted(
  { content, group, ref: key }: SnapshotImport,
  { recovery, clock, timeout }: Sample,
  signal: AbortSignal,
): Promise<boolean> {
  return pollUntil({ clock, interval: POLL_INTERVAL }, signal, async (waited) => {
    const remaining = await Promise.all([
      getOne(recovery, PVCS, key, signal),
      getOne(recovery, SNAPSHOT, key, signal),
      getOne(recovery, CONTENT, { name: content }, signal),
      group && getOne(recovery, GROUP_CONTENT, { name: content }, signal),
    ]);
    if (remaining.every((object) => object === undefined)) return true;
    return waited >= timeout ? false : undefined;
  });
}

/** Picks the volume for a sample restore, a different one for each `round`. */
export function pickSampleVolume(volumes: readonly PointVolume[], round: number): PointVolume | undefined {
  const candidates = volumes.filter(
    ({ claim, snapshot }) => snapshot !== undefined && parseRefKey(claim) !== undefined,
  );
  return candidates[round % Math.max(1, candidates.length)];
}

/** `node` is the node to select for the PVC; undefined unless its StorageClass is WaitForFirstConsumer. */
type SampleTarget = { readonly kind: 'placed'; readonly node: string | undefined } | MissingPrerequisite;

/** @param pvc the PVC after the transforms for the recovery region. @throws KubeError */
async function sampleTargetFor(
  pvc: KubeObject,
  { recovery, clock, timeout }: Sample,
  signal: AbortSignal,
): Promise<SampleTarget> {
  const classes = await listOf(recovery, STORAGE_CLASSES, {}, signal);
  const storageClass = storageClassFor(pvc, classes, recovery.name);
  if (storageClass.kind === 'missing') return storageClass;
  if (!waitsForConsumer(storageClass.object)) return { kind: 'placed', node: undefined };
  const isScaledToZero = (await listOf(recovery, NODES, {}, signal)).length === 0;
  // Long enough for the node to start and the volume to be provisioned.
  const error = isScaledToZero
    ? await orRejection(requestNode(millis(2 * timeout), recovery, signal))
    : undefined;
  if (error !== undefined)
    return {
      kind: 'missing',
      message: `${recovery.name} has no nodes, and none could be requested: ${error.message}`,
    };
  return pollUntil<SampleTarget>({ clock, interval: NODE_POLL_INTERVAL }, signal, async (waited) => {
    const [nodes, csiNodes] = await Promise.all([
      listOf(recovery, NODES, {}, signal),
      listOf(recovery, CSI_NODE, {}, signal),
    ]);
    const node = provisioningNodeFor(storageClass.object, nodes, csiNodes, recovery.name);
    if (node.kind === 'node') return { kind: 'placed', node: node.name };
    return isScaledToZero && waited < timeout ? undefined : node;
  });
}

/** The Pod only has to be scheduled, so it does not matter whether the region can pull this. */
const IMAGE = 'registry.k8s.io/pause:3.10';

/**
 * Makes the autoscaler of a cluster without nodes add one, because a sample restore has no Pod that would.
 * Creates a Job that occupies a node, and that Kubernetes deletes after `duration`. @throws KubeError
 */
function requestNode(duration: Millis, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const container = {
    name: 'pause',
    image: IMAGE,
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '16Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const template = {
    metadata: { labels: { [NODE_REQUEST_LABEL]: 'true' } },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [container],
    },
  };
  const job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { namespace: CHECK_NAMESPACE, name: 'antipode-node-request' },
    spec: { activeDeadlineSeconds: Math.ceil(duration / 1000), ttlSecondsAfterFinished: 0, template },
  };
  return createIfAbsent(job, cluster, signal);
}
