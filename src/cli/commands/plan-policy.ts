/** `antipode plan` for a DRPolicy: generates its scenarios as the operator would, and compares them with the existing ones. */

import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type DRScenarioSpec, drScenarioKind, drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { storedRegion } from '../../api/v1alpha1/stored.ts';
import { type Gathered, gatherPolicy, type PolicyInputs } from '../../controllers/dr-policy/gather.ts';
import { parsedScenarios } from '../../controllers/region-order.ts';
import { alike } from '../../domain/base/alike.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { retentionProblem } from '../../domain/data/points/retention.ts';
import { type MonthlyCost, monthlyCost } from '../../domain/executions/feasibility/monthly-cost.ts';
import { type SpecChange, specDiff } from '../../domain/executions/protection/spec-diff.ts';
import { specRejections } from '../../domain/executions/protection/validate-spec.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { DEFAULT_ADMINISTRATORS, grantIn, writtenRules } from '../../domain/records/access/grant.ts';
import {
  generateScenarios,
  hasScenario,
  POLICY_FIELD_MANAGER,
  type SourceNamespace,
  scenariosByNamespace,
  tierIndexOf,
  whyIgnored,
} from '../../domain/views/policy/generate.ts';
import { parsedPolicies } from '../../domain/views/region/plan.ts';
import type { ClusterAccess, ScenarioClusters } from '../../system/kube/cluster.ts';
import { confinedCluster } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { regionNotFound } from '../../system/kube/regions/region-access.ts';
import { ifPermitted } from '../../system/kube/requests.ts';
import { POLICIES, REGIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orRejection } from '../../system/request-outcome.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { TextFormat } from '../connection/with-objective.ts';
import type { PolicyFile } from '../input/scenario-file.ts';
import { costText } from '../output/cost-text.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { specSection } from '../output/plan-text.ts';
import { json, paragraphs } from '../output/table.ts';
import { type PlanDeps, validate } from './plan-command.ts';
import { connectionOf } from './source-graph.ts';

const ACTIONS = {
  Reject: 'Would be rejected',
  Suspend: 'Would be suspended, and no longer protected',
  Create: 'Would be created',
  Change: 'Would change',
  Keep: 'Unchanged',
};

interface ScenarioChange {
  readonly name: string;
  readonly action: keyof typeof ACTIONS;
  /** For a new scenario, only its objectives. */
  readonly spec: readonly SpecChange[];
  readonly messages: readonly string[];
}

interface PolicyPlan {
  readonly policy: { readonly namespace: string; readonly name: string };
  readonly isNew: boolean;
  readonly spec: readonly SpecChange[];
  readonly scenarios: readonly ScenarioChange[];
  /** The namespaces of the source that would be neither selected nor ignored. */
  readonly unselected: readonly string[];
  /** The estimate for each scenario that would be captured. */
  readonly monthly: Record<string, MonthlyCost>;
}

/** @throws KubeError when the objective cluster cannot be read */
export async function planPolicy(
  file: PolicyFile,
  format: TextFormat,
  deps: PlanDeps,
  signal: AbortSignal,
): Promise<Outcome> {
  const { name, namespace = 'default', annotations } = file.object.metadata;
  const key = { namespace, name };
  const stored = await deps.objective.get(POLICIES, key, signal);
  const [present] = parsedPolicies(stored === undefined ? [] : [stored]);
  const validation = await validate(file, deps, signal);
  if (validation.kind === 'problem') return validation;
  const notes = [...validation.notes];
  const skip =
    (what: string) =>
    (message: string): undefined =>
      void notes.push(`${what}: ${message}`);
  const list = (scope: { namespace?: string }) => deps.objective.list(SCENARIOS, scope, signal);
  const all = await ifPermitted(() => list({}), skip('scenarios in other namespaces are not considered'));
  const scenarios = parsedScenarios((all ?? (await list({ namespace }))).items);
  const policy = { ...key, spec: file.spec, status: present?.status ?? {} };
  const inputs = {
    policy,
    scenarios,
    annotations: { ...stored?.metadata.annotations, ...annotations },
    inUse: new Map(),
  };
  const incomplete = skip(
    'the plan may lack scenarios that would be created, suspended or given another tier',
  );
  const read = await ifPermitted(() => readRegions(inputs, deps, signal), incomplete);
  for (const { message } of read?.problems ?? []) incomplete(message);

  const live = new Map(scenarios.filter((one) => one.namespace === namespace).map((one) => [one.name, one]));
  const generated = present ? generateScenarios(present, undefined, scenarios) : [];
  const earlier = new Map(generated.map((one) => [one.metadata.name, one]));
  const [inSource, inRecovery] = [started(read?.inSource), started(read?.inRecovery)];
  const manifests = generateScenarios(policy, inSource, scenarios, undefined, inRecovery);
  const naming = scenariosByNamespace(file.spec.source.region, scenarios);
  const costs = manifests.flatMap(({ metadata, spec: written }): [string, MonthlyCost][] => {
    const [spec, status] = [drScenarioSpec.safeParse(written).data, live.get(metadata.name)?.status];
    if (spec === undefined || spec.suspend) return [];
    const pvcs = read?.source?.pvcs.filter((pvc) =>
      spec.resources.namespaces.includes(pvc.split('/')[0] ?? ''),
    );
    const claims =
      status?.volumes?.map(({ claim }) => claim) ?? pvcs?.map((pvc) => `PersistentVolumeClaim/${pvc}`);
    return [[metadata.name, monthlyCost(spec, claims ?? [], status)]];
  });
  const plan: PolicyPlan = {
    monthly: Object.fromEntries(costs),
    policy: key,
    isNew: stored === undefined,
    spec: specDiff(present?.spec, file.spec),
    scenarios: await inParallel(manifests, 8, (manifest) => {
      const id = manifest.metadata.name;
      return previewScenario(manifest, live.get(id)?.spec, earlier.get(id), deps, signal);
    }),
    unselected: (read?.source?.namespaces ?? [])
      .filter((one) => !one.isEmpty && !hasScenario(naming(one.name)) && tierIndexOf(one, file.spec) < 0)
      .filter((one) => whyIgnored(one, file.spec.namespaces?.ignore) === undefined)
      .map((one) => one.name),
  };
  const text = format === 'json' ? json({ ...plan, notes }) : planText(plan, deps.style);
  const rejected = plan.scenarios.find(({ action }) => action === 'Reject');
  if (rejected === undefined) return done(text, notes);
  const message = `scenario ${rejected.name} would not be accepted: ${rejected.messages.join('; ')}`;
  return { ...problem(message), text, notes };
}

/** The plan shows the state after the wait for new workloads. */
const started = (namespaces: readonly SourceNamespace[] = []): readonly SourceNamespace[] =>
  namespaces.map((one) => ({ ...one, isStarting: false }));

/** Reads with the regions' kubeconfigs, confined to their access rules. @throws KubeError */
async function readRegions(inputs: PolicyInputs, deps: PlanDeps, signal: AbortSignal): Promise<Gathered> {
  const { objective, clock } = deps;
  const regions = new Map<string, (namespace: string) => ClusterAccess>();
  await using opened = new AsyncDisposableStack();
  for (const { region } of [inputs.policy.spec.source, inputs.policy.spec.recovery]) {
    const found = await connectionOf(region, deps, signal);
    if (found.kind === 'unavailable') {
      regions.set(region, () => found);
      continue;
    }
    const object = await objective.get(REGIONS, { name: region }, signal);
    const { spec, status } = object === undefined ? {} : storedRegion(object);
    // They matter only if the region has no rules, and are then the namespaces that it admits.
    const administrators = status?.scenariosIn ?? DEFAULT_ADMINISTRATORS;
    const policy = { administrators, isClosed: administrators.length === 0, stores: undefined };
    const cluster = opened.use(closing(deps.connect(found.connection, region)));
    regions.set(region, (namespace) => {
      const grant = grantIn(region, writtenRules(spec), { namespace, policy });
      return {
        kind: 'available',
        cluster: grant === undefined ? cluster : confinedCluster(cluster, grant, []),
      };
    });
  }
  const regionOf: ScenarioClusters['region'] = (name, { namespace }) =>
    regions.get(name)?.(namespace) ?? regionNotFound(name);
  const clusters = { region: regionOf };
  return await gatherPolicy(inputs, { cachedObjective: objective, clock, clusters }, signal);
}

/**
 * A dry run merges the manifest with a user's additions. Without the permission for it, the two manifests are compared.
 * @param earlier the manifest that the existing policy generates
 */
async function previewScenario(
  manifest: KubeObject,
  live: DRScenarioSpec | undefined,
  earlier: KubeObject | undefined,
  { objective }: PlanDeps,
  signal: AbortSignal,
): Promise<ScenarioChange> {
  const { name } = manifest.metadata;
  const reject = (...messages: string[]): ScenarioChange => ({ name, action: 'Reject', spec: [], messages });
  const options = { fieldManager: POLICY_FIELD_MANAGER, force: true, dryRun: true };
  const answer = await orRejection(objective.apply(manifest, options, signal));
  if (answer instanceof KubeError && answer.denial !== 'rbac') return reject(answer.message);
  const merged = answer instanceof KubeError ? undefined : answer;
  const parsed = parseResource(merged ?? manifest, drScenarioKind);
  if (parsed.kind === 'invalid') return reject(parsed.message);
  const after = parsed.spec;
  const rejections = specRejections(after).map(({ message }) => message);
  if (rejections.length > 0) return reject(...rejections);
  const messages = [retentionProblem(after) ?? []].flat();
  if (live === undefined)
    return { name, action: 'Create', spec: specDiff(undefined, after.objectives, 'objectives'), messages };
  const spec = merged === undefined ? specDiff(at(earlier, 'spec'), manifest['spec']) : specDiff(live, after);
  const change = after.suspend && !live.suspend ? 'Suspend' : 'Change';
  return { name, action: spec.length === 0 ? 'Keep' : change, spec, messages };
}

const MAX_NAMES = 50;

function planText({ policy, isNew, spec, scenarios, unselected, monthly }: PolicyPlan, style: Style): string {
  const groups = Object.entries(ACTIONS).flatMap(([action, heading]) => {
    const matching = scenarios.filter((one) => one.action === action);
    return alike(matching, (one) => [one.spec, one.messages]).map((group) => {
      const names = group.map(({ name }) => name);
      const [{ spec: changes, messages }] = group;
      return [
        `${style.bold(`${heading} (${names.length}):`)} ${firstFew(names, MAX_NAMES)}`,
        ...specSection(changes, style).slice(1),
        ...messages.map((message) => style.warning(`  ${message}`)),
      ];
    });
  });
  const title = `Plan for DRPolicy ${policy.namespace}/${policy.name}, which ${isNew ? 'would be created' : 'exists'}. Nothing was changed.`;
  const gaps = `Namespaces that are neither protected nor ignored: ${firstFew(unselected, MAX_NAMES)}`;
  return paragraphs([
    [style.bold(title)],
    isNew ? [] : specSection(spec, style),
    ...(groups.length === 0 ? [['No scenario would be generated.']] : groups),
    unselected.length === 0 ? [] : [style.warning(gaps)],
    [costText(Object.values(monthly)).trim()].filter(Boolean),
  ]);
}
