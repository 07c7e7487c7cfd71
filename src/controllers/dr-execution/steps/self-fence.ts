/** The step in which a failover has the source's fence agent stop the application, because `close` could not. */
import { between, seconds } from '../../../domain/base/time.ts';
import { placementAt } from '../../../domain/executions/fencing/epochs.ts';
import {
  isUnanswered,
  MAX_AGENT_SILENCE,
  orderOf,
  resultFor,
} from '../../../domain/executions/fencing/orders.ts';
import { SOURCE_STEP_LIMIT } from '../../../domain/records/journal/pacing.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { findAgent } from '../../../recovery/fencing/agent-mailbox.ts';
import { answerWithin } from '../../optional-read.ts';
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
    if (answer.kind === 'answered' && answer.value !== undefined) return answer.value;
    const isPatient = step.appliedAt !== undefined || age < MAX_AGENT_SILENCE;
    const why = answer.kind === 'failed' ? `: ${answer.problem}` : '';
    return isPatient
      ? { kind: 'waiting', message: `waiting for the fence agent in ${plan.sourceRegion}${why}` }
      : { kind: 'failed', message: `${plan.sourceRegion} does not answer through the bucket${why}` };
  },
};

/** The step counts as applied once the agent has accepted the order. @returns undefined until then */
async function order(context: StepContext, signal: AbortSignal): Promise<Observation | undefined> {
  const { execution, plan, acceptedSpec } = context.world;
  const { agentStore, agentPings, clock } = context.deps;
  const { move } = plan;
  const agent = agentStore && move?.agent !== undefined && (await findAgent(agentStore, move.agent, signal));
  if (!agent || move?.agent === undefined)
    return { kind: 'failed', message: `${plan.sourceRegion} has no fence agent` };
  const { startedAt = '' } = execution.status;
  const left = { ...placementAt('over', { move, execution: execution.name, startedAt }), left: move.from };
  const wanted = orderOf(
    scenarioIdentity(execution, plan),
    left,
    acceptedSpec,
    dataSettingsOf(context).known?.slice(),
  );
  const result = resultFor(agent.report, wanted);
  if (result === undefined) {
    // An agent that is only late must find the order, because no other is written until the failover ends.
    await agent.mailbox.order({ ...wanted, token: agent.report.challenge }, signal);
    const [ping, now] = [agentPings.get(move.agent), clock.tick()];
    if (isUnanswered(ping, agent.report, now))
      return { kind: 'failed', message: `${plan.sourceRegion} does not answer through the bucket` };
    // A ping during this step may have voided the order, and the agent then needs another round.
    const isRepeated = ping && between(ping.at, now) < Math.min(context.age, 2 * MAX_AGENT_SILENCE);
    const message = `waiting for the fence agent in ${plan.sourceRegion}`;
    return isRepeated && ping.earlierEcho !== agent.report.echo ? { kind: 'waiting', message } : undefined;
  }
  const { state, message } = result;
  if (state === 'Fenced') return { kind: 'done', message };
  if (context.step.appliedAt === undefined) return { kind: 'applied', message };
  return { kind: state === 'Stopping' ? 'waiting' : 'failed', message };
}
