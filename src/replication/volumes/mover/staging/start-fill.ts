/** Starts the Pod that fills a staging volume. The first one also decides on which node the volume is created. */

import { type Fields, omit, textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { elapsed } from '../../../../domain/base/time.ts';
import { isRawBlock, whyUnfitForBlocks } from '../../../../domain/data/mover/block-copy.ts';
import {
  beforeFill,
  FILLING_ANNOTATION,
  HOLDS_ANNOTATION,
} from '../../../../domain/data/mover/fill-journal.ts';
import { type PodRequest, startOfTask } from '../../../../domain/data/mover/pod.ts';
import { snapshotsOf } from '../../../../domain/data/mover/repository.ts';
import { heldContent } from '../../../../domain/data/mover/set-aside.ts';
import type { StagingAction } from '../../../../domain/data/mover/staging-action.ts';
import { type MoverTask, type RestoreOperation, TINY } from '../../../../domain/data/mover/task.ts';
import {
  evidenceBeforeFill,
  evidencePatch,
  heldSnapshots,
  heldState,
  namesOfContent,
  sliceToReread,
  withAttempt,
} from '../../../../domain/data/mover/volume-evidence.ts';
import { drawnTo } from '../../../../domain/data/mover/waiting.ts';
import { driverProperties } from '../../../../domain/data/volumes/drivers.ts';
import { podsUsingPvc } from '../../../../domain/data/volumes/pvc-users.ts';
import {
  constraintsOn,
  firstPodScheduling,
  isMisplaced,
  isSibling,
  isTiedToNodes,
  nodesReaching,
  onTaintedNodes,
} from '../../../../domain/data/volumes/scheduling.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import { namesPvc } from '../../../../domain/data/volumes/surviving-volume.ts';
import { pvcNameFromKey } from '../../../../domain/data/volumes/unprotected.ts';
import { HOST_LABEL, isSchedulableNode } from '../../../../domain/objects/nodes.ts';
import { onlySnapshots } from '../../../../domain/objects/point-format/copy-records.ts';
import { describeMissingKey, findKey } from '../../../../domain/objects/point-format/recovery-key.ts';
import { getOne, listOf, patchOne } from '../../../../system/kube/requests.ts';
import { NODES, PERSISTENT_VOLUMES, PODS } from '../../../../system/kube/resource-types.ts';
import type { StagingProgress } from '../../../volume-requests.ts';
import { hasVolume, MOVER_LABEL, selectorOf } from '../../kinds.ts';
import { isRetained, storageClassNamed, volumeOfClaim } from '../../persistent-volumes.ts';
import { workloadIn } from '../../place/workloads.ts';
import { capacityOf } from '../../region-capacity.ts';
import { type MoverAccess, moverAccess } from '../access.ts';
import { connectionFor, connectionIfPrompt } from '../credentials.ts';
import { moverId, moverMarks } from '../marks.ts';
import { bandwidthShare, type MoverJob } from '../pods.ts';
import { asDevice, createAlias } from '../source-volumes.ts';
import { deviceClaim } from './staged-device.ts';
import { goalOf, stagedClaims, stagingKey, stagingSelector } from './staging.ts';
import type { Staging } from './staging-request.ts';
import { besideReplaced, isUntied, mayGetNode, stagedRelatives, surroundingsOf } from './volume-reach.ts';
import { startFillTask, waitAfterFill } from './waiting-filler.ts';

export const seedName = (staged: KubeObject): string => `${staged.metadata.name}-seed`;

type Start = Extract<StagingAction, { kind: 'StartPod' }>;

/** @throws KubeError, StoreError */
export async function startFill(
  action: Start,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  const { mover, creator, region, restic, point, claim } = staging;
  const { staged } = action;
  const access = await moverAccess(mover, region, staging.volumes, signal);
  if (typeof access === 'string') return { kind: 'failed', message: access };
  if (findKey(access.keyring, restic.key) === undefined)
    return {
      kind: 'failed',
      message: `its data was encrypted with ${describeMissingKey(restic.key, access.keyring)}`,
    };
  if (staging.place !== undefined) {
    const { node, tolerations } = staging.place;
    const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }];
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
    return launch(action, { tolerations, affinity: { nodeAffinity } }, access, staging, signal);
  }
  const inPlace = await besideReplaced(staging, signal);
  if (inPlace !== undefined)
    return launch(action, hasVolume(staged) ? omit(inPlace, ['affinity']) : inPlace, access, staging, signal);
  if (hasVolume(staged) || isUntied(staged)) {
    const workload = workloadIn(point, claim);
    const nodes = workload.constraints.length > 1 ? await listOf(region, NODES, {}, signal) : [];
    return launch(action, besideSiblings(constraintsOn(workload, nodes), staging), access, staging, signal);
  }
  // One at a time, so that each volume can be placed relative to the earlier ones.
  const key = `placement ${region.name} ${selectorOf(creator, 'staging')}`;
  return mover.slots.run({ key, limit: 1 }, signal, async () => {
    const scheduling = await schedulingOfFirstPod(staged, staging, signal);
    if (scheduling !== undefined) return launch(action, scheduling, access, staging, signal);
    const message = 'waiting for another volume of its workload to be provisioned';
    return { kind: 'waiting', message, isQueued: true };
  });
}

/** Movers are otherwise spread, so the disks of one Pod would stay attached to different nodes. */
function besideSiblings(scheduling: Fields, { creator, point, claim }: Staging): Fields {
  const siblings = workloadIn(point, claim).ties.flatMap((tie) => (isSibling(tie) ? tie.claim : []));
  const values = (point.manifest.volumes ?? []).flatMap(({ claim: key, restic }) =>
    restic && siblings.includes(pvcNameFromKey(key)) ? moverId(creator, restic.repository) : [],
  );
  const labelSelector = { matchExpressions: [{ key: MOVER_LABEL, operator: 'In', values }] };
  return values.length === 0 ? scheduling : drawnTo(scheduling, { labelSelector }, 100);
}

async function launch(
  { staged, waiting }: Start,
  constraints: Fields,
  access: MoverAccess,
  staging: Staging,
  signal: AbortSignal,
): Promise<StagingProgress> {
  const { mover, creator, region, restic, point } = staging;
  const { name, annotations: before = {} } = staged.metadata;
  const { snapshot, root, blocks, bytes, repository } = restic;
  const marks = moverMarks(creator, 'staging', point.manifest.name, stagingKey(staging));
  const scheduling = workloadIn(point, staging.claim).isUnused
    ? onTaintedNodes(
        constraints,
        await volumeOfClaim(staged, region, signal),
        (await capacityOf(access, signal)).nodes,
      )
    : constraints;
  // A first fill may have a seed, and can take hours.
  const mayWait = blocks === undefined && before[HOLDS_ANNOTATION] !== undefined;
  const wait = mayWait ? await waitAfterFill(staged, access, staging, signal) : undefined;
  const startedAt = mover.clock.now();
  const start = async (
    operation: MoverTask['operation'],
    claim: string,
    { connection, ...pod }: Pick<PodRequest, 'use' | 'seed'> & Pick<MoverJob, 'connection'>,
  ): Promise<StagingProgress> => {
    const job = {
      pod: { name, marks, scheduling, volume: { claim, readOnly: false }, ...pod },
      repository,
      operation,
      connection,
      timeout: snapshotTimeoutOf(staging.volumes),
      bytesPerSecond: staging.purpose === 'Refresh' ? bandwidthShare(access) : undefined,
    };
    await startFillTask({ job, taskId: startedAt, wait, waiting }, access, staging, signal);
    return {
      kind: 'waiting',
      message: waiting === undefined ? 'starting a mover Pod' : 'restoring its data',
    };
  };
  // A device cannot show that it is empty, so nothing is written until the volume is known to be new.
  if (blocks !== undefined && !hasVolume(staged)) return start({ kind: 'Provision' }, name, { use: 'None' });
  const target = blocks === undefined ? name : await deviceClaim(staged, blocks, marks, staging, signal);
  if (typeof target !== 'string') return target;
  const base = before[HOLDS_ANNOTATION];
  const isFirstAttempt = base === undefined && before[FILLING_ANNOTATION] === undefined;
  const evidence = evidenceBeforeFill(staged, mover.clock.now());
  const known = {
    reread: sliceToReread(evidence, staging.reread, bytes, mover.clock.now()),
    fingerprint: namesOfContent(restic).includes(heldContent(staged) ?? '')
      ? evidence.equal?.fingerprint
      : undefined,
  };
  // Before the journal says that the volume is being changed, because the store may be down.
  const connection = await (known.fingerprint !== undefined && known.reread === undefined
    ? connectionIfPrompt(access, repository, signal)
    : connectionFor(access, repository, 'Read', signal));
  const annotations = {
    ...beforeFill(before, goalOf(staging)),
    ...evidencePatch({
      ...(blocks === undefined ? evidence : withAttempt(evidence, snapshot)),
      startedAt,
    }),
  };
  await patchOne(region, staged, { metadata: { annotations } }, signal);
  // Only once: the node of the old volume may have no room for the Pod.
  const old =
    isFirstAttempt && staging.place === undefined
      ? await seedFor(staged, scheduling, staging, signal)
      : undefined;
  const seedAlias = { region, name: seedName(staged), marks };
  if (old !== undefined)
    await createAlias(blocks === undefined ? old : asDevice(old), seedAlias, mover.clock, signal);
  const seed = old && seedName(staged);
  const common = { snapshot, hasSeed: old !== undefined, ...known };
  if (root === undefined)
    return start({ ...common, kind: 'RestoreBlocks', bytes, held: heldSnapshots(evidence) }, target, {
      seed,
      connection,
      use: 'Device',
    });
  const operation: RestoreOperation = {
    ...common,
    kind: base === snapshot && snapshotsOf(restic).length === 1 ? 'Compare' : 'Restore',
    ...onlySnapshots(restic),
    root,
    base: base !== snapshot && isTiny(restic) ? undefined : base,
    held: heldState(evidence, base),
    // A planned move still has its source, and its application may be down.
    needsTrial: heldContent(staged) !== undefined && staging.isPlannedMove !== true,
    isTiny: snapshotsOf(restic).length === 1 && isTiny(restic),
    files: restic.sample?.files,
    needsAllPacks: staging.purpose === 'Refresh',
    mustBeEmpty: isFirstAttempt || !hasVolume(staged),
    serverFolders: await serverFoldersOf(staged, staging, signal),
  };
  return start(operation, target, { seed, connection });
}

/** Comparing all content then takes less time than another run of restic to list the changes. */
const isTiny = ({ bytes, sample }: Staging['restic']): boolean =>
  bytes <= TINY.bytes && sample !== undefined && sample.files <= TINY.files;

/** @throws KubeError */
export async function serverFoldersOf(
  staged: KubeObject,
  { region, volumes }: Pick<Staging, 'region' | 'volumes'>,
  signal: AbortSignal,
): Promise<string[]> {
  const storageClass = await storageClassNamed(textAt(staged, 'spec', 'storageClassName'), region, signal);
  return [...driverProperties(textAt(storageClass, 'provisioner'), volumes).serverFolders];
}

/** The old volume, unless it would keep the Pod from every node that it may run on. @throws KubeError */
async function seedFor(
  staged: KubeObject,
  scheduling: Fields,
  staging: Staging,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const old = await oldVolume(staging, signal);
  if (old === undefined || !isTiedToNodes(old)) return old;
  const own = await volumeOfClaim(staged, staging.region, signal);
  const all = (await listOf(staging.region, NODES, {}, signal)).filter(isSchedulableNode);
  const nodes = own === undefined ? all : nodesReaching(own, all);
  return isMisplaced(old, scheduling, nodes, own === undefined && mayGetNode(staged, staging))
    ? undefined
    : old;
}

/** The volume that the PVC had when the application last ran in this region, if no Pod uses it. */
async function oldVolume(
  { region, claim, restic }: Staging,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const { namespace = '', name } = claim.metadata;
  const [newest] = (await listOf(region, PERSISTENT_VOLUMES, {}, signal))
    .filter((volume) => namesPvc(volume, claim) && volume.metadata.deletionTimestamp === undefined)
    .filter((volume) => textAt(volume, 'status', 'phase') === 'Bound' || isRetained(volume))
    .filter((volume) =>
      restic.blocks === undefined
        ? !isRawBlock(volume)
        : whyUnfitForBlocks(restic.blocks, volume) === undefined,
    )
    .toSorted((a, b) =>
      (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''),
    );
  if (newest === undefined) return undefined;
  const users = podsUsingPvc(name, await listOf(region, PODS, { namespace }, signal));
  return users.length === 0 ? newest : undefined;
}

/** @returns undefined while a related volume is being provisioned */
async function schedulingOfFirstPod(
  staged: KubeObject,
  staging: Staging,
  signal: AbortSignal,
): Promise<Fields | undefined> {
  const { mover, region, point, claim, purpose } = staging;
  const workload = workloadIn(point, claim);
  // A spare goes beside the first volume, so that either can be used with the workload's other volumes. A device
  // goes beside its seed, which the Pod that provisions it does not use.
  const [first] =
    staging.isSpare === true
      ? await stagedClaims(region, stagingSelector({ ...staging, isSpare: false }), signal)
      : [];
  const neighbour =
    first === undefined
      ? staging.restic.blocks && (await oldVolume(staging, signal))
      : await volumeOfClaim(first, region, signal);
  const [only, ...alternatives] = workload.constraints;
  if (neighbour === undefined && workload.ties.length + alternatives.length === 0) return only ?? {};
  const relatives = await stagedRelatives(workload.ties, staging, signal);
  const awaited = workload.ties.filter(
    ({ strength, isApart }) => strength !== 'Observed' || (isApart && purpose === 'Refresh'),
  );
  for (const other of new Set(awaited.flatMap((tie) => relatives.get(tie.claim) ?? []))) {
    const pod = hasVolume(other) ? undefined : await getOne(region, PODS, other.metadata, signal);
    const since = pod && startOfTask(pod);
    // The refresh that would remove an overdue Pod may be waiting for this one's slot.
    if (since !== undefined && elapsed(since, mover.clock.now()) < snapshotTimeoutOf(staging.volumes))
      return undefined;
  }
  // An old volume is no reason to wait for a node, but the Pod's other volumes are.
  const anchors = [first, ...relatives.values()].filter((one) => one !== undefined);
  const isAutoscaled = anchors.length > 0 && anchors.every((one) => mayGetNode(one, staging));
  const around = { ...(await surroundingsOf(staged, relatives, staging, signal)), isAutoscaled };
  if (neighbour === undefined) return firstPodScheduling(workload, around);
  const tie = { claim: '', key: HOST_LABEL, isApart: false, strength: 'Required' } as const;
  const placed = [
    ...around.placed.map((one) => ({ ...one, isFixed: true })),
    { claim: '', workload, volume: neighbour },
  ];
  return firstPodScheduling({ ...workload, ties: [...workload.ties, tie] }, { ...around, placed });
}
