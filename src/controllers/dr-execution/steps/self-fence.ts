/** The step in which a failover has the source's fence agent stop the application, because `close` could not. */
import { between, seconds } from '../../../domain/base/time.ts';
import { placementAt } from '../../../domain/executions/fencing/epochs.ts';
import {
  isUnanswered,
  MAX_AGENT_SILENCE,
  orderOf,
  resultFor,
  roundOf,
} from '../../../domain/executions/fencing/orders.ts';
import { SOURCE_STEP_LIMIT } from '../../../domain/records/journal/pacing.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { findAgent } from '../../../recovery/fencing/agent-mailbox.ts';
import { answerWithin } from '../../optional-read.ts';
import { stepState } from '../cache.ts';
import { scenarioIdentity } from '../gather.ts';
import { dataSettingsOf, type StepActions, type StepContext } from './step.ts';

const STORE_TIMEOUT = seconds(3);

export const selfFence: StepActions = {
  where: ({ sourceRegion }) => sourceRegion,
  act: async (context, signal) => {
    const { world, deps, step, age } = context;
    const { steps, plan } = world;
    if (hasSucceeded(steps, 'Close'))
      return { kind: 'done', message: `${plan.sourceRegion} is already fenced` };
    // Both steps share one limit, and a user who skips `close` wants the source left alone.
    const close = steps.find(({ kind }) => kind === 'Close');
    const spent = Date.parse(close?.finishedAt ?? '') - Date.parse(close?.startedAt ?? '');
    if (close?.waived !== undefined || spent >= SOURCE_STEP_LIMIT)
      return { kind: 'failed', message: 'the step close was skipped, or has used up the time' };
    // No rollback could undo this step.
    if (steps.some(({ kind, phase }) => kind === 'Restore' && phase === 'Failed'))
      return { kind: 'failed', message: 'a conflict keeps a part of the application from being restored' };
    const answer = await answerWithin(deps.clock, STORE_TIMEOUT, signal, (bounded) =>
      order(context, bounded),
    );
    if (answer.kind === 'answered' && typeof answer.value === 'object') return answer.value;
    const { since } = stepState(context.cache, step).round ?? {};
    const waited = since === undefined ? age : between(since, deps.clock.tick());
    const isPatient = step.appliedAt !== undefined || waited < MAX_AGENT_SILENCE;
    const why = answer.kind === 'failed' ? `: ${answer.problem}` : '';
    return isPatient && (answer.kind === 'failed' || answer.value === 'awaited')
      ? { kind: 'waiting', message: `waiting for the fence agent in ${plan.sourceRegion}${why}` }
      : { kind: 'failed', message: `${plan.sourceRegion} does not answer through the bucket${why}` };
  },
};

/** The step counts as applied once the agent has accepted the order. */
async function order(context: StepContext, signal: AbortSignal): Promise<Observation | 'awaited' | 'silent'> {
  const { execution, plan, acceptedSpec } = context.world;
  const { agentStore, agentPings, clock } = context.deps;
  const { move } = plan;
  if (agentStore === undefined || move?.agent === undefined)
    return { kind: 'failed', message: `${plan.sourceRegion} has no fence agent` };
  const agent = await findAgent(agentStore, move.agent, signal);
  const memory = stepState(context.cache, context.step);
  memory.round = roundOf(memory.round, agent?.report.challenge, clock.tick());
  const { startedAt = '' } = execution.status;
  const left = { ...placementAt('over', { move, execution: execution.name, startedAt }), left: move.from };
  const wanted = orderOf(
    scenarioIdentity(execution, plan),
    left,
    acceptedSpec,
    dataSettingsOf(context).known?.slice(),
  );
  const result = resultFor(agent?.report, wanted);
  if (result === undefined) {
    // An agent that is only late must find the order, because no other is written until the failover ends.
    await agent?.mailbox.order({ ...wanted, token: agent.report.challenge }, signal);
    return isUnanswered(agentPings.get(move.agent), agent?.report, clock.tick()) ? 'silent' : 'awaited';
  }
  const { state, message } = result;
  if (state === 'Fenced') return { kind: 'done', message };
  if (context.step.appliedAt === undefined) return { kind: 'applied', message };
  return { kind: state === 'Stopping' ? 'waiting' : 'failed', message };
}
