/** Admits a group itself, and plans its journal. Its scenarios are admitted later, each under its own rules. */

import type { KubeObject } from '../../../api/object.ts';
import { drExecutionKind, type StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type GroupSpec, MAX_JOINT_NAMESPACES } from '../../../api/v1alpha1/dr-execution-group.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { storedExecution } from '../../../api/v1alpha1/stored.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { seconds } from '../../../domain/base/time.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { SKIP_PREFLIGHT_HINT } from '../../../domain/executions/admission/move-obstacle.ts';
import { verdictsOf } from '../../../domain/executions/failover-queue/snapshot.ts';
import { MAX_STEPS } from '../../../domain/executions/plan.ts';
import { isOpen } from '../../../domain/records/journal/control.ts';
import { fitsPlanned } from '../../../domain/records/journal/journal-size.ts';
import { blocks, isPlannedMove } from '../../../domain/records/journal/plan-kind.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { currentNamespaces, specOf } from '../../../domain/records/scenario/facts.ts';
import type { Ordered } from '../../../domain/records/scenario/order.ts';
import { withAdmissionChecks } from '../../../domain/views/region/connected.ts';
import {
  groupMembers,
  groupSteps,
  namedWhileMoving,
  selectOwners,
  unknownPattern,
  withPredictions,
} from '../../../domain/views/region/group.ts';
import { StoreError } from '../../../system/store/store.ts';
import { storeSpecKey } from '../../../system/store/stores.ts';
import { answerWithin } from '../../optional-read.ts';
import { parsedScenarios } from '../../region-order.ts';
import { CANCELLED_BEFORE_START } from '../admission/begin.ts';
import { checkNotRunBefore, hasReportedRun } from '../admission/earlier-run.ts';
import type { ExecutionDeps } from '../deps.ts';
import type { Execution } from '../gather.ts';
import { reportSpecOf } from './group-status.ts';
import type { GroupPass } from './members.ts';

/** @throws KubeError */
export async function planGroup(
  execution: Execution,
  group: GroupSpec,
  deps: ExecutionDeps & Required<Pick<ExecutionDeps, 'region'>>,
  signal: AbortSignal,
): Promise<readonly StepStatus[] | Refusal> {
  if (execution.spec.control?.cancelled === true) return CANCELLED_BEFORE_START;
  const { namespace } = execution;
  const { kind, recoveryPoint } = execution.spec;
  const { watched, operatorNamespace } = deps.region;
  if (group.allNamespaces === true && namespace !== operatorNamespace)
    return refuse(
      'AccessDenied',
      `group.allNamespaces is allowed only in the namespace ${operatorNamespace}`,
    );
  const request = { kind, namespace, group, recoveryPoint };
  const scenarios = parsedScenarios(watched.scenarios());
  const members = groupMembers(request, scenarios);
  // A group that is applied as a manifest has had no preview.
  const { leftOut } = selectOwners(request, scenarios);
  const deleted = leftOut.flatMap(({ key, isDeleted }) => (isDeleted ? key : []));
  const tooNew = leftOut.flatMap(({ key, isTooNew }) => (isTooNew === true ? key : []));
  const warn = (reason: DRExecutionReason, message: string) =>
    deps.events.record(execution.object, 'Warning', reason, message);
  if (tooNew.length > 0)
    warn(
      'NoVerifiedRecoveryPoint',
      `left out, because they were first protected after ${recoveryPoint}: ${firstFew(tooNew, 10)}. Select them in another DRExecution`,
    );
  if (deleted.length > 0)
    warn(
      'NotOwner',
      `left out, because their namespaces were deleted: ${firstFew(deleted, 10)}. To recover them, name them in group.only`,
    );
  const unknown = unknownPattern(request, scenarios);
  if (unknown !== undefined || members.length === 0)
    return refuse('ScenarioNotFound', unknown ?? `no selected scenario of ${group.region} needs a ${kind}`);
  const rival = rivalOf(execution, members, watched.executions());
  if (rival !== undefined)
    return refuse(
      'OneExecutionAtATime',
      `DRExecution ${rival} is running on some of these scenarios: wait for it to finish, or cancel it`,
    );
  const moving = namedWhileMoving(request, scenarios);
  if (moving !== undefined) return refuse('OneExecutionAtATime', moving);
  const ordered = groupSteps(kind, members);
  const checked = isPlannedMove(kind) ? withAdmissionChecks(ordered, members) : ordered;
  const predicted = withPredictions(checked, members, request);
  // The prediction is only informative, so it must not make a group too large to run.
  const steps = fitsPlanned(predicted) ? predicted : checked;
  const namespaces = members.flatMap(({ scenario }) => currentNamespaces(scenario)).length;
  const isTooWide = kind === 'Test' && namespaces > MAX_JOINT_NAMESPACES;
  if (steps.length > MAX_STEPS || !fitsPlanned(steps) || isTooWide)
    return refuse(
      'Unplannable',
      `${members.length} scenarios are too many for one execution: select some with group.only or group.matchLabels`,
    );
  // A manifest that stays in Git must not move a healthy region again. During an outage, the store may be down too.
  if (kind === 'Test' || verdictsOf(watched.regions()).get(group.region)?.verdict === 'Failed') return steps;
  const specs = members.map(({ scenario }) => reportSpecOf(namespace, scenario.namespace, specOf(scenario)));
  const byStore = new Map(specs.map((one) => [storeSpecKey(deps.storePlace(one)), one]));
  try {
    for (const spec of byStore.values()) {
      const earlier = await checkNotRunBefore(execution, deps.store(spec), signal);
      if (earlier !== undefined) return earlier;
    }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (execution.spec.skipPreflight !== true)
      return refuse('StoreUnavailable', `${error.message}. ${SKIP_PREFLIGHT_HINT}`);
  }
  return steps;
}

/**
 * Finds a running group that still has work on one of these scenarios. It holds back neither a failover nor a group
 * in another namespace, which are left to the rule of each scenario.
 */
function rivalOf(
  { namespace, spec: { kind } }: Execution,
  members: readonly Ordered[],
  executions: readonly KubeObject[],
): string | undefined {
  if (kind === 'Failover') return undefined;
  const keys = new Set(members.map(({ key }) => key));
  return executions
    .filter(
      (object) =>
        object.metadata.namespace === namespace && storedExecution(object).spec?.group !== undefined,
    )
    .map((object) => parseResource(object, drExecutionKind))
    .find(
      (other) =>
        other.kind === 'valid' &&
        blocks(kind)(other) &&
        other.status.steps?.some((step) => isOpen(step) && keys.has(subjectOf(step))) === true,
    )?.object.metadata.name;
}

/** After an etcd restore, the journal of a group that has since ended would move its scenarios again. */
export async function checkGroupJournal(
  { execution, steps, order, deps }: GroupPass,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const [first] = steps.flatMap((step) => order.get(subjectOf(step))?.scenario ?? []);
  if (first === undefined) return undefined;
  const spec = reportSpecOf(execution.namespace, first.namespace, specOf(first));
  const reported = await answerWithin(deps.clock, seconds(3), signal, (bounded) =>
    hasReportedRun(execution, deps.store(spec), bounded),
  );
  return reported.kind === 'answered' && reported.value
    ? refuse(
        'AlreadyRun',
        'the store shows that this execution has ended, so it is not resumed. This happens after an etcd restore. See where the applications run: kubectl dr status -A',
      )
    : undefined;
}
