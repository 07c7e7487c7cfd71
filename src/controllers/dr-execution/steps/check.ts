/** The check step of a DR test or a planned move. A check is retried until it passes or times out. */

import { millis } from '../../../domain/base/time.ts';
import { drTestNamespace } from '../../../domain/data/transforms/test-namespaces.ts';
import { helperNamespace } from '../../../domain/executions/dr-test/isolation-helper.ts';
import { checkTimeout } from '../../../domain/executions/dr-test/timing.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { namespaceOfCheck } from '../../../domain/records/access/spec.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { type CheckResult, isRetryableCheckError, runCheck } from '../../../recovery/dr-test/check.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { moveChecksHint } from '../../preflight/checks/guards.ts';
import { checkDatabase } from './check-database.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { drTestRbacHint } from './prepare-dr-test.ts';
import type { StepActions } from './step.ts';

export const check: StepActions = {
  act: (context, signal) => inRegion(context, signal, (restoring) => attemptCheck(restoring, signal)),
};

async function attemptCheck(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, target, point, age } = context;
  const { drill, checks = drill?.checks } = world.plan;
  const wanted = checks?.find(({ name }) => name === subjectOf(step));
  if (drill?.data?.checks.includes(subjectOf(step))) return checkDatabase(context, drill.id, signal);
  if (wanted === undefined) return { kind: 'failed', message: 'the plan has no such check' };
  if (drill?.peers !== undefined && !drill.namespaces.includes(namespaceOfCheck(wanted)))
    return { kind: 'failed', message: 'a check may use only the namespaces of its own scenario' };
  const place = {
    target,
    ...(drill === undefined
      ? {
          namespaceOf: namespaceMapper(world.acceptedSpec),
          productionRun: world.execution.object.metadata.uid ?? '',
        }
      : {
          namespaceOf: (namespace: string) => drTestNamespace(drill.id, namespace),
          ...(drill.guard && { helperNamespace: helperNamespace(drill.id) }),
        }),
    object: (key: string) => point.object(key),
  };
  const remaining = millis(checkTimeout(wanted) - age);
  const outcome = await outcomeOf(runCheck(wanted, remaining, place, signal), signal);
  if (outcome.kind === 'refused' && outcome.from === 'cluster' && !isRetryableCheckError(outcome.error)) {
    const hint = drill === undefined ? moveChecksHint : drTestRbacHint;
    return { kind: 'failed', message: `${outcome.error.message}. ${hint(target.name)}` };
  }
  const result: CheckResult =
    outcome.kind === 'done' ? outcome.value : { kind: 'not-yet', message: outcome.error.message };
  if (result.kind === 'good') return { kind: 'done', message: result.message };
  const isOver = result.kind === 'bad' || remaining <= 0;
  return { kind: isOver ? 'failed' : 'waiting', message: result.message };
}
