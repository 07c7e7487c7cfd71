/** The `suspend` and `resume` steps, which keep Flux and Argo CD from interfering with a move. */

import { counted, firstFew } from '../../../domain/base/first-few.ts';
import { millis, parseDuration, seconds } from '../../../domain/base/time.ts';
import { SKIP_PREFLIGHT_HINT } from '../../../domain/executions/admission/move-obstacle.ts';
import { resumeCommand } from '../../../domain/graph/gitops/deployers.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import { hasBegun, returnsToSource } from '../../../domain/records/journal/rollback.ts';
import { describeFinding } from '../../../domain/records/scenario/feasibility-finding.ts';
import {
  type DeployerCheck,
  deployerFindings,
  unseenFinding,
} from '../../../recovery/gitops/deployer-findings.ts';
import {
  type DeployerHost,
  inManagementCluster,
  localHost,
  type TimeLimit,
} from '../../../recovery/gitops/deployer-hosts.ts';
import { type FoundDeployer, visitDeployers } from '../../../recovery/gitops/find-deployers.ts';
import {
  isSuspendedByUser,
  releaseHooks,
  resumeDeployers,
  suspendDeployer,
  suspensionLabel,
} from '../../../recovery/gitops/suspend.ts';
import { classifyFailure } from '../../../system/request-outcome.ts';
import { regionFacts } from '../gather.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import type { StepActions, StepContext } from './step.ts';

const MANAGEMENT_TIMEOUT = seconds(10);
const FAILOVER_SILENCE = seconds(2);

/** At most half of the step's own timeout, which would fail the move. */
function managementLimit({ world, deps }: StepContext): TimeLimit {
  const stepTimeout = parseDuration(world.acceptedSpec.failover.stepTimeout) ?? MANAGEMENT_TIMEOUT;
  const silence = hasTrait(world.plan, 'isUrgent') ? FAILOVER_SILENCE : undefined;
  return { clock: deps.clock, silence, time: millis(Math.min(MANAGEMENT_TIMEOUT, stepTimeout / 2)) };
}

export function deployerCheckOf(context: RestoreContext): DeployerCheck {
  const { point, world, identity, target, management, deps } = context;
  const region = { cluster: target, ...(management && { management }) };
  return { point, spec: world.acceptedSpec, scenario: identity, region, clock: deps.clock };
}

const MAX_ATTEMPTS = 3;

/** A deployer that refuses or keeps failing must not keep the application down. @throws an error that is worth a retry */
function causeOf(error: unknown, { step, world }: StepContext): string {
  const failure = classifyFailure(error);
  if (failure?.from !== 'cluster') throw error;
  // Without an answer the whole region is in doubt, and no later step could do better.
  const isHopeless = failure.error.status !== undefined && (step.attempts ?? 0) + 1 >= MAX_ATTEMPTS;
  if (failure.error.code === 'Forbidden' || (isHopeless && hasTrait(world.plan, 'isUrgent')))
    return failure.error.message;
  throw error;
}

/** Lists the deployers that would undo a failover, unless its `suspend` step names them. @throws KubeError */
export async function deployerNotes(
  context: RestoreContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { plan, steps } = context.world;
  if (hasTrait(plan, 'isUrgent') && steps.some(({ kind }) => kind === 'Suspend')) return [];
  return deployerFindings(deployerCheckOf(context), signal).then(
    (findings) => findings.map(describeFinding),
    (error: unknown) => [`the deployers could not be checked: ${causeOf(error, context)}`],
  );
}

/** The `token` of a `suspend` step that could not search the region. */
const UNSEARCHED = 'Unsearched';

/** @returns notes. @throws KubeError */
function cleanUpSyncs(
  context: RestoreContext,
  suspended: readonly FoundDeployer[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { acceptedSpec: spec } = context.world;
  const titles = suspended.flatMap(({ object, title }) =>
    object.kind === 'Application' && !isSuspendedByUser(object) ? [title] : [],
  );
  const namespaces = spec.resources.namespaces.map(namespaceMapper(spec));
  return releaseHooks(context.target, namespaces, titles, signal).then(
    () => [],
    (error: unknown) => [
      `Argo CD's unfinished hook Jobs may block its next sync, so remove their finalizers and delete them: ${causeOf(error, context)}`,
    ],
  );
}

export const suspend: StepActions = {
  act: (context, signal) =>
    inRegion(context, signal, async (restoring) => {
      const { target, identity, world, deps } = restoring;
      const check = { ...deployerCheckOf(restoring), ...managementLimit(context) };
      const isWanted = ({ undoes }: FoundDeployer) =>
        undoes !== undefined || check.spec.gitOps?.suspend === true;
      const visited = await visitDeployers(check, signal, async (deployer, bounded) => ({
        ...deployer,
        failure: !isWanted(deployer)
          ? undefined
          : await suspendDeployer(identity, deployer, deps.clock, bounded).catch(
              (error: unknown) => `was not suspended and may undo the move: ${causeOf(error, context)}`,
            ),
      })).catch((error: unknown) => {
        if (!hasTrait(world.plan, 'isUrgent')) throw error;
        return causeOf(error, context);
      });
      if (typeof visited === 'string') {
        const note = `the deployers in ${target.name} were not suspended and may undo the move: ${visited}`;
        return { kind: 'done', message: note, notes: [note], token: UNSEARCHED };
      }
      const { results: found, unseen, problem } = visited;
      const results = found.filter(isWanted);
      const failed = results.filter(({ failure }) => failure !== undefined);
      const missed = unseen.filter((tracked) => unseenFinding(tracked, check, problem) !== undefined);
      const notes = [
        ...failed.map(({ title, failure }) => `the ${title} ${failure}`),
        ...missed.map(
          ({ title }) =>
            `the ${title} was not suspended and may undo the move: ${problem ?? 'it was not found'}`,
        ),
      ];
      // A planned move has stopped nothing yet.
      const mayRefuse = hasTrait(world.plan, 'canRollBack') && world.execution.spec.skipPreflight !== true;
      if (mayRefuse && (missed.length > 0 || failed.some(({ undoes }) => undoes !== undefined)))
        return { kind: 'failed', message: `${firstFew(notes, 2, '; ')}. ${SKIP_PREFLIGHT_HINT}` };
      const suspended = results.filter(({ failure }) => failure === undefined);
      notes.push(...(await cleanUpSyncs(restoring, suspended, signal)));
      const titles = suspended.map(({ title }) => title);
      const message =
        suspended.length === 0
          ? `no deployer was suspended in ${target.name}`
          : `suspended ${firstFew(titles, 5)}`;
      return { kind: 'done', message, notes };
    }),
};

export const resume: StepActions = {
  act: async (context, signal) => {
    const { world, deps } = context;
    const { plan, steps, execution } = world;
    const { recoveryRegion: region } = plan;
    if (!hasBegun(steps, 'Suspend')) return { kind: 'done', message: 'no deployer was suspended' };
    const scenario = { namespace: execution.namespace, name: execution.spec.scenario };
    if ((await regionFacts(region, deps.objective, signal)).verdict === 'Failed') {
      const note = `${region} is Failed, so its deployers are still suspended. When it is back, resume those with the label ${suspensionLabel(scenario)}`;
      return { kind: 'done', message: `${region} is Failed`, notes: [note] };
    }
    const access = deps.clusters.region(region);
    if (access.kind === 'unavailable')
      return { kind: 'blocked', message: `${region} cannot be reached: ${access.message}` };
    const until = returnsToSource(plan, steps) ? 'ApplicationLeaves' : 'ExecutionEnds';
    const resumeIn = async (host: DeployerHost, bounded: AbortSignal) =>
      (await resumeDeployers(scenario, host, until, bounded)).map(
        (deployer) =>
          `${deployer.kind} ${deployer.metadata.namespace}/${deployer.metadata.name} in ${host.cluster.name} stays suspended until the application leaves ${region}, because it would undo the move. To release there, change its manifests so that the application runs, then run: ${resumeCommand(deployer)}`,
      );
    const local = await resumeIn(localHost(access.cluster), signal).catch((error: unknown) => {
      if (!steps.some(({ token }) => token === UNSEARCHED)) throw error;
      return [
        `resume any deployer in ${region} that has the label ${suspensionLabel(scenario)}: ${causeOf(error, context)}`,
      ];
    });
    const limit = managementLimit(context);
    const { value: remote = [], problem } = await inManagementCluster(access, limit, signal, resumeIn);
    const held = [...new Set([...local, ...remote])];
    if (problem !== undefined) {
      const note = `${problem}. Deployers there with the label ${suspensionLabel(scenario)} are still suspended`;
      return { kind: 'done', message: problem, notes: [...held, note] };
    }
    const message =
      held.length === 0
        ? `the deployers in ${region} are resumed`
        : `${counted(held.length, 'deployer')} still suspended`;
    return { kind: 'done', message, notes: held };
  },
};
