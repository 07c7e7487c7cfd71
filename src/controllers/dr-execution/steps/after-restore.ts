/**
 * Runs the user's AfterRestore hooks. Each hook runs when the unit that owns its Pods is ready. Hooks for Pods that
 * no workload in the point keeps running, such as those created by an operator or a schedule, run at the very end.
 * Hooks run in the background (hook-runs.ts), and may run again if another process resumes the execution.
 */

import type { HookSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { drTestNamespace } from '../../../domain/data/transforms/test-namespaces.ts';
import { keepsPodsRunning, podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import { objectsOfUnit } from '../../../domain/objects/point-format/point.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { TransformedPoint } from '../../../replication/engine.ts';
import type { HookOutcome } from '../../../replication/hooks/run-hooks.ts';
import { recoveryNamespace } from '../../../replication/points/transformed-point.ts';
import { stepState } from '../cache.ts';
import type { RestoreContext } from './in-region.ts';
import type { StepContext } from './step.ts';

export interface HookContext {
  readonly plan: ExecutionPlan;
  readonly point: TransformedPoint;
  /** Starts the step's hooks and returns their results, or undefined while they are running. */
  readonly run: (hooks: readonly HookSpec[]) => readonly HookOutcome[] | undefined;
  /** Whether the journal already records the step as applied. */
  readonly isApplied: boolean;
}

/** @param observation the state of the unit; hooks run once it is `done` */
export function afterRestore(unit: string, observation: Observation, context: HookContext): Observation {
  if (observation.kind !== 'done') return observation;
  const hooks = hooksIn(context.plan)
    .filter(({ when }) => when === 'AfterRestore')
    .flatMap((hook) =>
      templatesOf(unit, context.point)
        .filter((template) => template.isKept && matchesTemplate(hook, template))
        // Narrow the selector to this unit's Pods, because the hook may match other units too.
        .map(({ labels }) => ({ ...hook, podSelector: { ...labels, ...hook.podSelector } })),
    );
  const outcome = withHooks(hooks, observation.message, context);
  const isNoted = outcome.kind === 'done' || outcome.kind === 'applied';
  return isNoted && observation.notes !== undefined ? { ...outcome, notes: observation.notes } : outcome;
}

export function hooksWithoutUnit(hooks: readonly HookSpec[], point: TransformedPoint): readonly HookSpec[] {
  if (hooks.length === 0) return [];
  const kept = point.manifest.units
    .flatMap(({ id }) => templatesOf(id, point))
    .filter(({ isKept }) => isKept);
  return hooks.filter((hook) => !kept.some((template) => matchesTemplate(hook, template)));
}

/** Runs the hooks for Pods that no unit keeps running. That includes AfterStart hooks, which may have found no Pod yet. */
export function afterAll(context: HookContext): Observation {
  const { plan, point } = context;
  const templates = point.manifest.units.flatMap(({ id }) => templatesOf(id, point));
  const hooks = hooksWithoutUnit(hooksIn(plan), point).map((hook) => ({
    ...hook,
    when: 'AfterRestore' as const,
  }));
  const remarks = hooks.flatMap((hook) => {
    const keys = new Set(templates.filter((one) => matchesTemplate(hook, one)).map(({ key }) => key));
    return keys.size === 0
      ? []
      : `hook ${hook.name} targets Pods of ${[...keys].join(' and ')}, which are not kept running`;
  });
  return withHooks(hooks, 'all units are ready', context, remarks);
}

/** @param remarks appended to the message unless all hooks succeeded */
function withHooks(
  hooks: readonly HookSpec[],
  observation: string,
  { run, isApplied }: HookContext,
  remarks: readonly string[] = [],
): Observation {
  if (hooks.length === 0) return { kind: 'done', message: observation };
  const pendingKind = isApplied ? 'waiting' : 'applied';
  const outcomes = run(hooks);
  if (outcomes === undefined) {
    const names = hooks.map(({ name }) => name).join(', ');
    const noun = hooks.length === 1 ? 'hook' : 'hooks';
    return { kind: pendingKind, message: `${observation}; running ${noun} ${names}` };
  }
  const failure = outcomes.find((outcome) => outcome.kind === 'failed');
  const isAllDone = outcomes.every((outcome) => outcome.kind === 'succeeded');
  const messages = outcomes.map((outcome) => outcome.message);
  const message = [observation, ...messages, ...(isAllDone ? [] : remarks)].join('; ');
  if (failure === undefined) return { kind: 'done', message };
  return { kind: failure.again ? pendingKind : 'failed', message };
}

/** Returns the plan's hooks with namespaces mapped to the recovery region. */
export const hooksIn = ({ hooks = [], transforms = [], drill }: ExecutionPlan): readonly HookSpec[] =>
  hooks.map((hook) => ({
    ...hook,
    namespace:
      drill === undefined
        ? recoveryNamespace(hook.namespace, transforms)
        : drTestNamespace(drill.id, hook.namespace),
  }));

interface Template {
  /** The key of the object that contains the Pod template. */
  readonly key: string;
  /** Whether that object keeps Pods running. */
  readonly isKept: boolean;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
}

function templatesOf(unit: string, point: TransformedPoint): readonly Template[] {
  const keys = objectsOfUnit(point.manifest, unit) ?? [];
  return keys.flatMap((key) => {
    const object = point.object(key);
    const namespace = object?.metadata.namespace;
    if (object === undefined || namespace === undefined) return [];
    const isKept = keepsPodsRunning(object);
    return podTemplatesOf(object).map(({ labels }) => ({ key, isKept, namespace, labels }));
  });
}

const matchesTemplate = ({ namespace, podSelector }: HookSpec, template: Template): boolean =>
  namespace === template.namespace &&
  Object.entries(podSelector).every(([label, value]) => template.labels[label] === value);

/** Builds the context in which the hooks of one step run. */
export function hookContextOf(context: StepContext & Pick<RestoreContext, 'point' | 'target'>): HookContext {
  const { step, world, point, target, cache, deps } = context;
  const { plan, execution } = world;
  return {
    plan,
    point,
    isApplied: step.appliedAt !== undefined,
    run: (hooks) => {
      const { outcomes, since } = deps.hooks.stateOf(execution, step.id, { hooks, target });
      // Time spent running hooks does not count against the step's timeout.
      stepState(cache, step).triedSince = since;
      return outcomes;
    },
  };
}
