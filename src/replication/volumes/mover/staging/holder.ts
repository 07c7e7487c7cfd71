/**
 * Passes the attachment of a staging volume on to the application. Kubernetes identifies an attachment by disk and node,
 * so a waiting mover on a read-only alias keeps it while the volume changes its PVC. That mover never gets a task. It ends
 * as soon as a Pod of the application has a node, or with its connection. Without it, the disk is only attached again.
 */
import { textAt } from '../../../../api/fields.ts';
import { seconds } from '../../../../domain/base/time.ts';
import type { StagingAction } from '../../../../domain/data/mover/staging-action.ts';
import { attracting, HOLD_WAIT, NO_TASK } from '../../../../domain/data/mover/waiting.ts';
import { drTestIdentity } from '../../../../domain/data/transforms/test-namespaces.ts';
import { podsUsingPvc } from '../../../../domain/data/volumes/pvc-users.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import { waitAtMost } from '../../../../system/runtime/deadline.ts';
import { volumeOfClaim } from '../../persistent-volumes.ts';
import { workloadIn } from '../../place/workloads.ts';
import { moverAccess } from '../access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { startWithTask } from '../pods.ts';
import { removeMoverObjects } from '../remove.ts';
import { createAlias } from '../source-volumes.ts';
import { type Duty, isNodeClosed, WaitingMover, waitWith } from '../waiting-mover.ts';
import type { Staging } from './staging-request.ts';

const HOLD = { kind: 'Hold' } as const;
/** The other Pod must not go before this one exists, but no hand-over waits longer for that. */
const CREATION_WAIT = seconds(2);

/** Call it before each action of a hand-over. @throws KubeError */
export async function holdDisk(action: StagingAction, staging: Staging, signal: AbortSignal): Promise<void> {
  if (action.kind !== 'AwaitStart' && action.kind !== 'AwaitResult' && action.kind !== 'RecordResult') return;
  const { mover, region, creator, restic, claim, point } = staging;
  // A restore in place keeps its PVC's Pods, a device must be released, and nobody is waiting for a DR test.
  const isTest = creator.owner.name === drTestIdentity(creator.owner.uid).name;
  if (staging.execution === undefined || restic.blocks !== undefined || isTest) return;
  const [{ staged }, { isUnused, labels }] = [action, workloadIn(point, claim)];
  const owner = { region, creator, lane: restic.repository };
  const node = textAt(action.pod, 'spec', 'nodeName');
  const [holder] = mover.waiting?.of(owner) ?? [];
  // The next attempt gets a new mount.
  if (action.kind === 'RecordResult' && action.result.kind === 'Failed') return holder?.pod.giveWay();
  if (node === undefined || isUnused) return;
  const place = `${staged.metadata.name} ${node}`;
  const isInPlace = holder?.kind === 'Holder' && holder.place === place;
  if (!isInPlace) holder?.pod.giveWay();
  // The other Pod must get the disk first: some drivers allow only one mount, and an attachment may take minutes.
  if (action.kind === 'AwaitStart') return;
  if (isInPlace) return holder.pod.keepFor(HOLD_WAIT);
  const volume = await volumeOfClaim(staged, region, signal);
  if (volume === undefined || (await waitWith(volume, HOLD, staging, signal)) === undefined) return;
  const access = await moverAccess(mover, region, staging.volumes, signal);
  if (typeof access === 'string' || (await isNodeClosed(node, access, signal))) return;
  if (mover.waiting?.hasRoom(owner, HOLD, access.settings.maxPods) !== true) return;

  const { namespace = '' } = claim.metadata;
  const id = uniqueName(mover, `holder-${namespace}`);
  const [name, marks] = [moverId(creator, id), moverMarks(creator, 'reader', 'any', id)];
  const scheduling = attracting(action.pod, namespace, labels);
  const alias = { claim: name, readOnly: true, isSourceReadOnly: true };
  const request = { name, marks, scheduling, volume: alias, waiting: access.settings.waiting };
  const created = Promise.withResolvers<void>();
  const duty: Duty = {
    startTimeout: HOLD_WAIT,
    start: (starting) =>
      createAlias(volume, { region, name, marks, staged }, mover.clock, starting)
        .then(() => startWithTask(access, request, NO_TASK, starting))
        .finally(created.resolve),
    // On this node, the application's Pod keeps the attachment. On any other, it needs the disk.
    watch: (onLeave, watching) => {
      const onChange = (): void => {
        if (podsUsingPvc(claim.metadata.name, informer.list()).length > 0) onLeave();
      };
      const informer = region.informer(PODS, { namespace, onChange, onList: onChange }, watching);
    },
    remove: (_mayBeWorking, stop) => removeMoverObjects(region, moverSelector(creator, 'reader', id), stop),
  };
  mover.waiting.add(owner, { kind: 'Holder', pod: new WaitingMover(access, duty, HOLD_WAIT), place });
  await waitAtMost(mover.clock, CREATION_WAIT, created.promise, signal);
}
