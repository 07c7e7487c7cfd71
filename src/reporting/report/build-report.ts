/**
 * Builds the report of a finished execution from its object alone. Plan and
 * steps are copied field by field, so that a new status field cannot leak
 * a secret into reports. Pure.
 */
import { arrayAt, definedFields, type Fields, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject, ObjectMeta } from '../../api/object.ts';
import type { DRExecutionSpec, DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { counted } from '../../domain/base/first-few.ts';
import { parseDuration } from '../../domain/base/time.ts';
import { isAutomatic } from '../../domain/executions/admission/admit.ts';
import { hasPassed } from '../../domain/executions/dr-test/results.ts';
import { millisOf } from '../../domain/executions/protection/loss.ts';
import type { ExecutionReport } from '../../domain/executions/report/report.ts';
import { reportedLoss } from '../../domain/executions/report/report-loss.ts';
import { isKnownToRunPods } from '../../domain/executions/report/running-pods.ts';
import { isLossGrowing } from '../../domain/objects/point-format/stored-text.ts';
import { isRestore } from '../../domain/records/journal/plan-kind.ts';
import { wasAborted, wasRolledBack } from '../../domain/records/journal/rollback.ts';
import { evidenceOf, verifyStepOf } from '../../domain/records/journal/serving.ts';
import {
  type ExecutionRecord,
  REPORT_FORMAT,
  type ReportCheck,
  type ReportObjective,
  type ReportStep,
} from './report.ts';

export interface EndedExecution {
  readonly object: KubeObject;
  readonly spec: DRExecutionSpec;
  readonly status: DRExecutionStatus;
}

/** Deterministic, so writing a report again is idempotent. @param version of the operator */
export function recordOf({ object, spec, status }: EndedExecution, version: string): ExecutionRecord {
  const { metadata } = object;
  const { startedAt, finishedAt, plan, report, steps = [] } = status;
  return {
    formatVersion: REPORT_FORMAT,
    execution: requestOf(metadata, spec),
    requestedBy: {
      ...requestedBy(metadata),
      ...definedFields({
        user: spec.requestedBy,
        partOf: spec.partOf && `${spec.partOf.namespace}/${spec.partOf.name}`,
      }),
    },
    ...definedFields({ requestedAt: metadata.creationTimestamp, startedAt, finishedAt }),
    outcome: {
      phase: status.phase ?? '',
      ...definedFields({ message: status.message, serving: report?.serving, lost: report?.lost }),
      ...(wasAborted(status) && { wentBack: wasRolledBack(status) }),
      ...(status.phase === 'Succeeded' && !hasPassed(status) && { incomplete: true }),
      ...definedFields({
        took: report?.took,
        outage: report?.outage,
        objectsRestored: report?.objectsRestored,
      }),
    },
    objectives: objectivesOf(status),
    steps: steps.map(stepOf),
    // After a rollback, the checks would describe the abandoned target region.
    checks: wasAborted(status) ? [] : checksOf(status),
    ...(report?.replicators && {
      replicators: report.replicators.map(({ name, method, lost }) => ({ name, method, lost })),
    }),
    claims: (report?.claims ?? []).map(({ claim, state, message, lost }) => ({
      claim,
      state,
      ...definedFields({ message, lost }),
    })),
    ...measuredOf(report),
    warnings: [...(report?.warnings ?? [])],
    ...definedFields({ notes: report?.notes, plan: plan && planOf(plan) }),
    versions: { antipode: version },
  };
}

function measuredOf(report: ExecutionReport | undefined): Pick<ExecutionRecord, 'criticalPath' | 'network'> {
  const { criticalPath, network } = report ?? {};
  const path = criticalPath?.map(({ id, took }) => ({ id, took }));
  const figures = network?.map(({ from, to, latency, bandwidth, measuredAt }) => ({
    from,
    to,
    ...definedFields({ latency, bandwidth }),
    measuredAt,
  }));
  return definedFields({ criticalPath: path, network: figures });
}

function requestOf(metadata: ObjectMeta, spec: DRExecutionSpec): ExecutionRecord['execution'] {
  const { namespace = '', name, uid = '' } = metadata;
  const { scenario, kind, recoveryPoint, reason, from, group, objects, path, leaveOut, acceptEmpty } = spec;
  const optional = definedFields({ from, region: group?.region, objects, path, leaveOut, acceptEmpty });
  return { namespace, name, uid, scenario, kind, recoveryPoint, reason, ...optional };
}

/** The first field manager of the spec is the client that created the object. */
function requestedBy(metadata: ObjectMeta): ExecutionRecord['requestedBy'] {
  const [creator] = arrayAt(metadata, 'managedFields')
    .filter((entry) => fieldsAt(entry, 'fieldsV1', 'f:spec') !== undefined)
    .toSorted((a, b) => (textAt(a, 'time') ?? '').localeCompare(textAt(b, 'time') ?? ''));
  return {
    automatic: isAutomatic({ metadata }),
    ...definedFields({ fieldManager: textAt(creator, 'manager') }),
  };
}

function stepOf(step: StepStatus): ReportStep {
  const { id, kind, phase, startedAt, appliedAt, finishedAt, attempts, objects, message, notes } = step;
  return {
    id,
    kind,
    phase,
    ...definedFields({ startedAt, appliedAt, finishedAt, message, attempts, objects, notes }),
  };
}

export const isCheck = ({ kind }: Pick<ReportStep, 'kind'>): boolean => kind === 'Check';

const RESULTS: Readonly<Record<string, ReportCheck['result']>> = { Succeeded: 'Passed', Failed: 'Failed' };

const CONDITION_RESULTS = { True: 'Passed', False: 'Failed', Unknown: 'Unknown' } as const;
const HEALTH_RESULTS = { Served: 'Passed', Ready: 'Passed', Doubtful: 'Unknown', Refuted: 'Failed' } as const;

function checksOf({ plan, steps = [], conditions = [] }: DRExecutionStatus): ReportCheck[] {
  const serving = findCondition(conditions, 'Serving');
  const [evidence, verify] = [evidenceOf(steps), verifyStepOf(steps)];
  const health = verify && {
    name: 'Databases and Services work',
    result: HEALTH_RESULTS[evidence],
    ...definedFields({ message: verify.message }),
  };
  const point = plan && {
    name: `Recovery point ${plan.recoveryPoint} was compared with its source`,
    result: plan.pointUnproven === undefined ? ('Passed' as const) : ('Unknown' as const),
    ...definedFields({ message: plan.pointUnproven }),
  };
  const served = serving && {
    name: serving.status === 'True' && evidence !== 'Served' ? 'Pods are ready' : 'Users are served',
    result: CONDITION_RESULTS[serving.status],
    message: serving.message,
  };
  return [
    ...[point, served, health].filter((check) => check !== undefined),
    ...steps.filter(isCheck).map(({ id, phase, message }) => ({
      name: id.slice(id.indexOf('/') + 1),
      result: RESULTS[phase] ?? 'Unknown',
      ...definedFields({ message }),
    })),
  ];
}

/** Fields of the plan that hold nothing but names, times and settings. */
const PLAN_FIELDS = [
  'sourceRegion',
  'recoveryRegion',
  'recoveryPoint',
  'pointDigest',
  'pointCapturedAt',
  'pointConfirmedAt',
  'pointUnproven',
  'store',
  'sourceVerdict',
  'lostAt',
  'verdictAt',
  'objectives',
  'stepTimeout',
  'dnsTimeout',
  'exclude',
  'excludeKinds',
  'moved',
  'scenarioUid',
];
/** Commands and patches may contain secrets, so only their names are included. */
const NAME_ONLY_FIELDS = ['readiness', 'transforms', 'hooks'];

function planOf(plan: Fields): Fields {
  const names = (fields: Fields, field: string): readonly string[] =>
    arrayAt(fields, field).flatMap((entry) => textAt(entry, 'name') ?? []);
  const drill = fieldsAt(plan, 'drill');
  return definedFields({
    ...Object.fromEntries(PLAN_FIELDS.map((field) => [field, plan[field]])),
    ...Object.fromEntries(
      NAME_ONLY_FIELDS.map((field) => [field, plan[field] === undefined ? undefined : names(plan, field)]),
    ),
    // A check's request or command may contain a password too.
    drill: drill && { ...drill, checks: names(drill, 'checks') },
  });
}

type Report = NonNullable<DRExecutionStatus['report']>;

/** Empty for a Restore, an opened database or a rollback, to which the objectives do not apply. */
function objectivesOf(status: DRExecutionStatus): ExecutionRecord['objectives'] {
  const { phase, plan, report, steps = [] } = status;
  const objectives = wasAborted(status) ? undefined : plan?.objectives;
  if (plan === undefined || objectives === undefined || report === undefined || isRestore(plan)) return {};
  if (plan.drill?.database !== undefined) return {};
  // A test in which a check failed still shows how long a failover would have taken.
  const isRestored =
    plan.drill !== undefined && steps.every((step) => step.kind !== 'Restore' || step.phase === 'Succeeded');
  const isComplete = phase === 'Succeeded' || isRestored;
  const rto = rtoOf(objectives.rto, report, isComplete);
  const isUnfounded = rto.result === 'Met' && !isKnownToRunPods(plan, steps);
  const why = 'nothing shows that a Pod of the application ran';
  return { rpo: rpoOf(objectives.rpo, report), rto: isUnfounded ? { ...rto, result: 'Unknown', why } : rto };
}

function rpoOf(target: string, report: Report): ReportObjective {
  const loss = reportedLoss(report);
  const achieved = millisOf(loss);
  const known = {
    target,
    achieved: report.lost,
    ...(achieved !== undefined && { achievedMillis: achieved }),
  };
  if (loss.kind === 'Everything')
    return {
      ...known,
      result: 'Missed',
      why: `the data of ${counted(loss.count, 'volume')} was not restored`,
    };
  const unknown = (why: string): ReportObjective => ({ ...known, result: 'Unknown', why });
  if (achieved === undefined) return unknown('see the warnings');
  if (achieved > limitOf(target)) return { ...known, result: 'Missed' };
  const unverified = (report.claims ?? []).filter(({ state }) => state === 'Waiting' || state === 'Wrong');
  if (unverified.length > 0)
    return unknown(`the data of ${counted(unverified.length, 'PVC')} was not seen in the recovery region`);
  if (!isLossGrowing(report)) return { ...known, result: 'Met' };
  const why = 'the previous region was not confirmed to be down, and its later writes were not replicated';
  return unknown(why);
}

function rtoOf(target: string, { took, achievedRtoMillis }: Report, isComplete: boolean): ReportObjective {
  const known = { target, achieved: took, achievedMillis: Math.max(0, achievedRtoMillis) };
  if (!isComplete) return { ...known, result: 'Missed', why: 'not everything was restored' };
  return { ...known, result: achievedRtoMillis > limitOf(target) ? 'Missed' : 'Met' };
}

/** The scenario's schema guarantees a valid duration. */
const limitOf = (target: string): number => parseDuration(target) ?? 0;
