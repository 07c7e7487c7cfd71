/** Connects the steps that wait for Pods to src/recovery/refill, which moves the volumes of unschedulable Pods. */
import { parseRefKey } from '../../../api/object.ts';
import { between, parseDuration, seconds } from '../../../domain/base/time.ts';
import { type Observation, runningSteps } from '../../../domain/records/journal/reducer.ts';
import type { RefillContext, RefillState } from '../../../recovery/refill/plan.ts';
import { continueRefill } from '../../../recovery/refill/refill.ts';
import { survey } from '../../../recovery/refill/survey.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { type NamespaceRefill, stepState } from '../cache.ts';
import { regionFacts } from '../gather.ts';
import type { RestoreContext } from './in-region.ts';

const INTERVAL = seconds(3);

const hasPlan = (state: RefillState | undefined): boolean => state !== undefined && state.kind !== 'idle';

/**
 * The steps of a namespace share its refill. It extends their timeouts, and the last of them does not end before it.
 * @param keys the objects of the step. Default: all
 */
export async function withRefill(
  keys: readonly string[] | undefined,
  context: RestoreContext,
  signal: AbortSignal,
  work: () => Promise<Observation>,
): Promise<Observation> {
  const { step, point, world, cache, deps } = context;
  const own = keys?.map((key) => parseRefKey(key)?.namespace);
  const namespaces = (point.manifest.volumes ?? [])
    .flatMap(({ claim, restic }) => (restic && parseRefKey(claim)?.namespace) ?? [])
    .filter((namespace) => own?.includes(namespace) !== false);
  const refills: NamespaceRefill[] = [];
  for (const namespace of new Set(namespaces)) {
    const refill = cache.run.refills.getOrInsertComputed(namespace, () => ({
      memory: { pods: new Map(), avoided: new Set<string>(), failures: 0, renewedAt: deps.clock.tick() },
      steps: new Set<string>(),
    }));
    refill.run ??= attend(refill, namespace, context, signal).finally(() => delete refill.run);
    await refill.run;
    refill.steps.add(step.id);
    refills.push(refill);
  }
  const states = refills.flatMap(({ state }) => state ?? []);
  const messages = states.flatMap(({ message }) => message ?? []);
  const failure = states.find(({ kind }) => kind === 'failed');
  if (failure !== undefined) return { kind: 'failed', message: failure.message ?? '' };
  const progress = states.some(({ isProgressing }) => isProgressing) && ({ isProgressing: true } as const);
  const held = { kind: 'waiting', message: messages.join('; '), ...progress } as const;
  // A step would misjudge a PVC that is missing for a moment.
  if (states.some(({ kind }) => kind === 'swapping')) return held;
  // The placeholders of a database that is being prepared would reach their deadline again and again.
  const isPreparing = step.appliedAt === undefined && stepState(cache, step).start !== undefined;
  if (isPreparing && states.some(hasPlan)) return held;
  const observation = await work();
  if (observation.kind === 'waiting')
    return { ...observation, ...progress, message: [...messages, observation.message].join('; ') };
  if (observation.kind !== 'done') return observation;
  const others = runningSteps(world.steps).filter(({ id }) => id !== step.id);
  if (refills.some(({ state, steps }) => hasPlan(state) && !others.some(({ id }) => steps.has(id))))
    return step.kind === 'Restore' && step.appliedAt === undefined
      ? { ...observation, kind: 'applied' }
      : held;
  for (const { steps } of refills) steps.delete(step.id);
  return observation;
}

/** A failed request only appears in the message, because the Pods may become ready without a refill. */
async function attend(
  refill: NamespaceRefill,
  namespace: string,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  const { world, deps, target, options, identity, record } = context;
  const { clock } = deps;
  const { state, checkedAt, memory } = refill;
  if (checkedAt !== undefined && state?.kind !== 'swapping' && between(checkedAt, clock.tick()) < INTERVAL)
    return;
  const { name, uid = '' } = world.execution.object.metadata;
  const request: RefillContext = {
    ...context,
    region: target,
    volumes: options.volumes,
    namespace,
    scenario: identity,
    execution: { name, uid },
    clock,
    memory,
    nodeStartTime: async (reading) => {
      const facts = await regionFacts(target.name, deps.cachedObjective, reading);
      return parseDuration(facts.autoscaling?.nodeStartTime);
    },
    warn: (warning) => record({ notes: [warning] }),
  };
  const next = async (): Promise<RefillState> =>
    (refill.isKnownIdle ? undefined : await continueRefill(request, signal)) ??
    (checkedAt === undefined ? { kind: 'idle' } : survey(request, signal));
  const run = next();
  refill.isKnownIdle = false;
  const outcome = await outcomeOf(run, signal);
  refill.checkedAt = clock.tick();
  refill.isKnownIdle = outcome.kind === 'done' && !hasPlan(outcome.value);
  refill.state =
    outcome.kind === 'done'
      ? outcome.value
      : {
          kind: state?.kind ?? 'idle',
          message: `cannot check or move its volumes: ${outcome.error.message}`,
        };
}
