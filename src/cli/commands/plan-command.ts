/**
 * `antipode plan`: previews a change to a scenario before it is
 * applied. It only reads and uses a server-side dry run. Both
 * graphs are built from the current source, so differences come only from the
 * change. If that is impossible, the plan has a note.
 */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { executionsOf } from '../../controllers/executions.ts';
import { inStoreOf } from '../../domain/data/points/point-data.ts';
import { snapshotWaitOf } from '../../domain/data/volumes/snapshots.ts';
import { measuredDurations } from '../../domain/executions/feasibility/durations.ts';
import { planFindings } from '../../domain/executions/feasibility/feasibility-units.ts';
import { forecastFor } from '../../domain/executions/feasibility/forecast.ts';
import { monthlyCost } from '../../domain/executions/feasibility/monthly-cost.ts';
import { volumeRpos } from '../../domain/executions/feasibility/volume-rpo.ts';
import { specDiff } from '../../domain/executions/protection/spec-diff.ts';
import { specRejections } from '../../domain/executions/protection/validate-spec.ts';
import { planDiff } from '../../domain/graph/diff/plan-diff.ts';
import { hostnamesOf } from '../../domain/graph/dns/desired.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { oriented } from '../../domain/records/scenario/reverse-replication.ts';
import { isPvcKey } from '../../recovery/fencing/divergence/leftover-objects.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { ifPermitted } from '../../system/kube/requests.ts';
import { REGIONS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { directionNotes, readScenario, type Scenario } from '../connection/read-scenario.ts';
import type { TextFormat } from '../connection/with-objective.ts';
import type { PolicyFile, ScenarioFile } from '../input/scenario-file.ts';
import { done, explainFailure, type Outcome, type Problem, problem } from '../output/outcome.ts';
import { type Plan, planJson, planText } from '../output/plan-text.ts';
import { compareGraphs, type SourceDeps } from './source-graph.ts';

/** Field manager of the dry-run; never stored anywhere. */
const FIELD_MANAGER = 'antipode-plan';

export interface PlanDeps extends SourceDeps {
  readonly style: Style;
}

/** @throws KubeError when the objective cluster cannot be read */
export async function plan(
  file: Extract<ScenarioFile, { kind: 'scenario' }>,
  format: TextFormat,
  deps: PlanDeps,
  signal: AbortSignal,
): Promise<Outcome> {
  const { name, namespace = 'default' } = file.object.metadata;
  const key = { namespace, name };
  const present = await readScenario(deps.objective, key, signal);
  const validation = await validate(file, deps, signal);
  if (validation.kind === 'problem') return validation;
  const rejections = specRejections(file.spec);
  if (rejections.length > 0)
    return problem(`this would not be accepted: ${rejections.map(({ message }) => message).join('; ')}`);
  const before = present === undefined ? undefined : acceptedSpecOf(present);
  const journalNotes: string[] = [];
  const journals = await ifPermitted(
    () => executionsOf(key, deps.objective, signal),
    (message) =>
      void journalNotes.push(
        `earlier executions are not used for the prediction, because you may not read them: ${message}`,
      ),
  );
  const executions = journals?.map(({ status }) => status) ?? [];
  // Specs are compared as written, but graphs are built from the active region.
  const placement = present?.status.placement;
  const specs = {
    present,
    before: before && oriented(before, placement),
    after: oriented(file.spec, placement),
  };
  const graphs = await compareGraphs(key, specs, deps, signal);
  const forecastOf = (spec: DRScenarioSpec) =>
    forecastFor(hostnamesOf(spec), measuredDurations(executions, spec.recovery.region));
  const forecasts = { before: forecastOf(specs.before ?? specs.after), after: forecastOf(specs.after) };
  const compared = graphs.kind === 'compared' ? graphs : undefined;
  const objects = compared?.after.units.flatMap((unit) => unit.objects);
  const claims = objects?.filter(isPvcKey) ?? (present?.status.volumes ?? []).map(({ claim }) => claim);
  const found: Plan = {
    scenario: key,
    isNew: present === undefined,
    spec: specDiff(before, file.spec),
    transforms: compared?.transforms,
    graph: compared && planDiff(compared.before, compared.after, forecasts),
    findings: compared
      ? planFindings({ name: 'the graph of the source', ...compared.after }, hostnamesOf(file.spec))
      : [],
    missingNamespaces: compared?.missingNamespaces ?? [],
    rpo: file.spec.objectives.rpo,
    rto: file.spec.objectives.rto,
    volumes: volumeRpos(present?.status.volumes),
    monthly: monthlyCost(specs.after, claims, present?.status),
    snapshotWaitMillis: snapshotWaitOf(present?.status.volumes),
    lastCaptureMillis: present?.status.replication?.lastCaptureMillis,
  };
  const notes = [
    ...validation.notes,
    ...acceptedGenerationNotes(present),
    ...directionNotes(file.spec, present?.status),
    ...(await regionNotes(file.spec, deps, signal)),
    ...journalNotes,
    ...(graphs.kind === 'impossible' ? [] : graphs.notes),
  ];
  const text = format === 'json' ? planJson(found, notes) : planText(found, deps.style);
  return graphs.kind === 'impossible'
    ? { kind: 'problem', message: `this would not be accepted: ${graphs.message}`, text, notes }
    : done(text, notes);
}

/** Has the API server check the file as `kubectl apply --dry-run=server` does. @throws KubeError */
export async function validate(
  { object, kind }: Extract<ScenarioFile, { kind: 'scenario' }> | PolicyFile,
  { objective }: PlanDeps,
  signal: AbortSignal,
): Promise<{ readonly kind: 'asked'; readonly notes: readonly string[] } | Problem> {
  const dryRun = objective.apply(object, { fieldManager: FIELD_MANAGER, force: true, dryRun: true }, signal);
  const error = await orError(dryRun, KubeError);
  if (!(error instanceof KubeError)) return { kind: 'asked', notes: [] };
  if (error.code === 'Forbidden' && error.denial === 'rbac') {
    const note = `the file was not validated by the API server, because you lack the permission: ${error.message}`;
    return { kind: 'asked', notes: [note] };
  }
  if (error.code === 'Invalid' || error.code === 'Forbidden' || error.code === 'Malformed')
    return problem(`the API server rejected this ${kind}: ${error.message}`);
  // The kind exists, since reading the scenario did not fail. So the namespace must be missing.
  if (error.code === 'NotFound')
    return problem(
      `${error.message}; does the namespace ${object.metadata.namespace ?? ''} exist in the objective cluster?`,
    );
  return problem(explainFailure(error));
}

/** As it was written: the installation's store, which the operator fills in, is no difference from a file. */
function acceptedSpecOf(present: Scenario): DRScenarioSpec | undefined {
  const { acceptedSpec } = present.status;
  if (present.kind === 'invalid') return acceptedSpec;
  const namesStore = Object.keys(present.spec.replication.store).length > 0;
  return acceptedSpec === undefined ? present.spec : inStoreOf(acceptedSpec, namesStore ? undefined : {});
}

function acceptedGenerationNotes(present: Scenario | undefined): readonly string[] {
  const { acceptedGeneration } = present?.status ?? {};
  if (acceptedGeneration === undefined || acceptedGeneration === present?.generation) return [];
  return [
    `compared with generation ${acceptedGeneration}, which is in effect: generation ${present?.generation} is not accepted (see its condition Accepted)`,
  ];
}

function regionNotes(
  spec: DRScenarioSpec,
  { objective }: PlanDeps,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { region: name } = spec.recovery;
  const read = async () =>
    (await objective.get(REGIONS, { name }, signal)) === undefined
      ? [`there is no RegionHealth ${name}, which spec.recovery.region names: create it, or correct the name`]
      : [];
  return ifPermitted<readonly string[]>(read, (message) => [
    `cannot check whether RegionHealth ${name} exists: ${message}`,
  ]);
}
