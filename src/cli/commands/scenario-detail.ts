/** The data for `antipode status SCENARIO`: its problems, the running execution and the last DR test. Pure. */

import { definedFields } from '../../api/fields.ts';
import type { Condition } from '../../api/v1alpha1/common.ts';
import { type DivergenceStatus, type FenceStatus } from '../../api/v1alpha1/dr-scenario-fencing.ts';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { type RetainedVolume } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import { isDrTest } from '../../domain/records/journal/plan-kind.ts';
import {
  directionOf,
  type ExecutionObject,
  gatherScenarioFacts,
  isReversed,
  type OverviewFacts,
  type ScenarioObject,
} from '../../domain/records/scenario/facts.ts';
import { needsAttention, problemsOf } from '../../domain/views/overview/assess.ts';
import { conditionOf, type Problem } from '../../domain/views/overview/assessment.ts';
import { type History, historyOf } from '../../domain/views/overview/figures.ts';
import {
  lineOf,
  type ScenarioLine,
  type VolumeLine,
  volumeLines,
} from '../../domain/views/overview/overview.ts';

interface ExecutionLine {
  readonly name: string;
  readonly kind: string;
  readonly phase: string;
  readonly progress?: string;
  readonly message?: string;
  readonly finishedAt?: string;
}

export interface ScenarioDetail {
  readonly scenario: ScenarioLine;
  readonly problems: readonly Pick<
    Problem,
    'reason' | 'severity' | 'subject' | 'cause' | 'why' | 'next' | 'remedy' | 'explains'
  >[];
  /** The conditions that report one of the problems. */
  readonly conditions: readonly Pick<Condition, 'type' | 'status' | 'reason' | 'message'>[];
  readonly direction: { readonly from: string; readonly to: string; readonly reversed: boolean };
  /** Absent before its first move. */
  readonly fenced?: Pick<Condition, 'status' | 'reason' | 'message'>;
  readonly gates?: readonly FenceStatus[];
  readonly divergence?: DivergenceStatus;
  readonly retainedVolumes?: readonly RetainedVolume[];
  readonly volumes?: readonly VolumeLine[];
  readonly replicators?: readonly ReplicatorStatus[];
  readonly history?: History;
  readonly running?: ExecutionLine;
  readonly lastTest?: ExecutionLine;
}

export function detailOf(scenario: ScenarioObject, facts: OverviewFacts): ScenarioDetail {
  const surveyed = gatherScenarioFacts(scenario, facts);
  const [lastTest] = facts.executions
    .filter((one) => one.spec.scenario === scenario.name && isDrTest(one.spec) && hasEnded(one))
    .toSorted((a, b) => (b.status.finishedAt ?? '').localeCompare(a.status.finishedAt ?? ''));
  const { gates, divergence, retainedVolumes, replicators } = scenario.status;
  const line = lineOf(surveyed);
  const volumes = volumeLines(scenario, line);
  const history = historyOf(scenario.status);
  const fenced = conditionOf(surveyed, 'Fenced');
  const problems = problemsOf(surveyed);
  return {
    scenario: line,
    direction: { ...directionOf(scenario), reversed: isReversed(scenario) },
    ...(fenced && { fenced: { status: fenced.status, reason: fenced.reason, message: fenced.message } }),
    ...definedFields({ history, gates, divergence, retainedVolumes, replicators }),
    ...(volumes.length > 0 && { volumes }),
    problems: problems.map(({ urgency: _u, state: _s, condition: _c, notifies: _n, ...problem }) => problem),
    conditions: (scenario.status.conditions ?? [])
      .filter((condition) => needsAttention(condition, problems))
      .map(({ type, status, reason, message }) => ({ type, status, reason, message })),
    ...(surveyed.running && { running: executionLine(surveyed.running) }),
    ...(lastTest === undefined ? {} : { lastTest: executionLine(lastTest) }),
  };
}

export const executionLine = ({ name, spec, status }: ExecutionObject): ExecutionLine => ({
  name,
  kind: spec.kind,
  phase: status.phase ?? 'Pending',
  ...definedFields({ progress: status.progress, message: status.message, finishedAt: status.finishedAt }),
});
