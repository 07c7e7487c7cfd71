/** The steps that demote, promote and test a replicator, and the one that reverts it in a rollback. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { seconds } from '../../../domain/base/time.ts';
import { placementEpoch } from '../../../domain/executions/fencing/epochs.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { type StepKind, subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { reversedSpec } from '../../../domain/records/scenario/reverse-replication.ts';
import { checkFenceEpoch } from '../../../recovery/fencing/fence.ts';
import type { Replicator } from '../../../replication/replicators/replicator.ts';
import { openReplicator } from '../../../replication/replicators/replicators.ts';
import { regionFacts } from '../gather.ts';
import { fenceStep } from './fencing.ts';
import type { StepActions, StepContext } from './step.ts';

type Work = (replicator: Replicator, context: StepContext, signal: AbortSignal) => Promise<Observation>;

/** @param direction `back` replicates from the move's target to its source */
const withReplicator =
  (direction: 'over' | 'back', work: Work): StepActions['act'] =>
  async (context, signal) => {
    const { step, world, deps } = context;
    const { execution, plan, acceptedSpec } = world;
    const name = subjectOf(step);
    const replicator = openReplicator(
      {
        scenario: { namespace: execution.namespace, name: execution.spec.scenario },
        spec: direction === 'back' ? reversedSpec(acceptedSpec, []) : acceptedSpec,
        name,
        epoch: plan.move === undefined ? 0 : placementEpoch(direction, plan.move),
      },
      deps,
    );
    if (replicator === undefined)
      return { kind: 'failed', message: `replicator ${name} was removed from the scenario` };
    return work(replicator, context, signal);
  };

const where = (): string => 'the replicator';

const replicatorStep = (work: Work): StepActions => ({ where, act: withReplicator('over', work) });

/** The step of another kind for the same replicator. */
const sibling = ({ step, world }: StepContext, kind: StepKind): StepStatus | undefined =>
  world.steps.find((other) => other.kind === kind && subjectOf(other) === subjectOf(step));

export const prepareDemotion = replicatorStep((replicator, _, signal) => replicator.prepareDemotion(signal));

export const demote = replicatorStep((replicator, _, signal) =>
  replicator.demote({ isRollback: false }, signal),
);

/** Overlaps the promotion with `clear` and `open`. It first makes the check with which they reject an outdated move. */
export const startPromotion = fenceStep({
  side: 'to',
  stage: 'over',
  work: async (fence, context, signal) =>
    (await checkFenceEpoch(fence, fence.placement, signal)) ?? requestPromotion(context, signal),
});

const requestPromotion = withReplicator('over', async (replicator, context, signal) => {
  const isSkipped = sibling(context, 'Promote')?.waived !== undefined;
  return isSkipped || replicator.startPromotion === undefined
    ? { kind: 'done', message: 'no promotion was requested' }
    : replicator.startPromotion(signal);
});

export const promote = replicatorStep((replicator, context, signal) => {
  const { move, sourceVerdict } = context.world.plan;
  if (move?.planned === true)
    return replicator.promote({ from: 'Demoted', token: sibling(context, 'Demote')?.token }, signal);
  // A region can be Failed by its probes while its API server answers.
  const isLost = sourceVerdict === 'Failed' && !hasSucceeded(context.world.steps, 'Close');
  return replicator.promote({ from: isLost || context.age > FENCING_TIME ? 'Lost' : 'Running' }, signal);
});

/** How long a failover tries to stop a primary that may still be running. */
const FENCING_TIME = seconds(10);

export const clone = replicatorStep((replicator, { world }, signal) =>
  replicator.test(world.plan.drill?.id ?? '', signal),
);

/** Demotes the target if it may have been promoted, records the token, and then promotes the source again. */
export const revert: StepActions = {
  where,
  act: withReplicator('back', async (replicator, context, signal) => {
    const { recoveryRegion } = context.world.plan;
    if (sibling(context, 'Promote')?.startedAt === undefined)
      return { kind: 'applied', message: `it was not promoted in ${recoveryRegion}` };
    // The target has received no traffic, so nothing is lost with it.
    if ((await regionFacts(recoveryRegion, context.deps.objective, signal)).verdict === 'Failed')
      return { kind: 'applied', message: `${recoveryRegion} is Failed` };
    const progress = await replicator.demote({ isRollback: true }, signal);
    return progress.kind === 'done' ? { ...progress, kind: 'applied' } : progress;
  }),
  observe: withReplicator('back', (replicator, { step: { token } }, signal) =>
    replicator.promote(token === undefined ? { from: 'Lost' } : { from: 'Demoted', token }, signal),
  ),
};
