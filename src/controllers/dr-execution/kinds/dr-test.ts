/** A Test restores the application into isolated namespaces, runs its checks, and removes the copy. */

import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { EgressEntry } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { planCoverage } from '../../../domain/data/databases/test-coverage.ts';
import { transformsChecksumOf } from '../../../domain/data/transforms/checksum.ts';
import { renamedKey } from '../../../domain/data/transforms/namespaces.ts';
import { drTestId, namespacesOf } from '../../../domain/data/transforms/test-namespaces.ts';
import { mountedIn } from '../../../domain/data/volumes/pvc-users.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { changesSince } from '../../../domain/executions/dr-test/changes-since-last-pass.ts';
import { needsHelper } from '../../../domain/executions/dr-test/isolation-helper.ts';
import { databaseOn } from '../../../domain/executions/dr-test/open-database.ts';
import { testScopeOf } from '../../../domain/executions/dr-test/test-scope.ts';
import { untestedFindings } from '../../../domain/executions/dr-test/untested-objects.ts';
import { hasOnlyOperators } from '../../../domain/executions/dr-test/without-operators.ts';
import { namedIn } from '../../../domain/executions/exclusions.ts';
import { afterReplicators, checkStep, replicatorSteps } from '../../../domain/executions/plan.ts';
import { storedCopies } from '../../../domain/executions/protection/copies.ts';
import { describeLossFully } from '../../../domain/executions/protection/loss.ts';
import { verifySteps } from '../../../domain/executions/verify.ts';
import { opensDatabase } from '../../../domain/records/journal/plan-kind.ts';
import { outcomeOf } from '../../../domain/records/journal/reducer.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { namespacedName, replicatorsOf } from '../../../domain/records/scenario/replicator-subjects.ts';
import { API_SERVICE, type DrTest } from '../../../domain/records/scenario/test-namespace.ts';
import type { OpenPoint, TransformedPoint } from '../../../replication/engine.ts';
import { isDrTestPoint, namespacesIn } from '../../../replication/points/dr-test-point.ts';
import { chosenPoint, renamedBy } from '../../../replication/points/wanted-point.ts';
import { StoreError } from '../../../system/store/store.ts';
import { plannedSpec } from '../open-point.ts';
import { prepareDrTest } from '../steps/prepare-dr-test.ts';
import type { Pass } from '../steps/step.ts';
import type { ExecutionKind, Planned, PlanRequest } from './kind.ts';
import { applicationPlan, planUnits, wantedPoint } from './plan-parts.ts';

export const drTest: ExecutionKind = { plan: planTest, prepare: prepareDrTest, conclude: drTestWarnings };

function planTest(request: PlanRequest): Planned | Refusal {
  if (opensDatabase(request.world.facts.spec)) return planDatabase(request);
  const { spec, opened } = request;
  const settings = settingsOf(request);
  const wanted = wantedPoint(request, settings);
  const data = testedData(opened, wanted, settings, spec);
  const scope = isDrTestPoint(wanted) ? testScopeOf(opened, (key) => wanted.omitted.has(key)) : {};
  const checks = [...settings.checks.map(({ name }) => name), ...(data?.checks ?? [])];
  const units = planUnits(request, wanted, { checks });
  if (units.kind === 'refused') return units;
  const drill = {
    ...settings,
    ...scope,
    transformsChecksum: transformsChecksumOf(spec),
    ...(data && { data }),
    // Data that a failover would lose, or that the test can read, always decides the result.
    ...((data?.lostVolumes ?? 0) + (data?.checks.length ?? 0) === 0 &&
      isDrTestPoint(wanted) &&
      hasOnlyOperators(opened, wanted.omitted) && { hasOnlyOperators: true as const }),
  };
  const use = { drTestId: settings.id };
  return {
    kind: 'planned',
    plan: applicationPlan(request, wanted, { drill }),
    steps: [
      pendingStep('Prepare'),
      ...replicatorSteps(spec, use, false),
      ...afterReplicators(units.restores, spec, wanted, use),
      ...verifySteps(wanted, spec.replication.databases, 'Test'),
      ...checks.map(checkStep),
      pendingStep('Cleanup'),
      pendingStep('Report'),
    ],
  };
}

/** The copy of one database is isolated and removed like that of a test, but has no checks and no replicators. */
function planDatabase(request: PlanRequest): Planned | Refusal {
  const { world, spec, opened, frozen } = request;
  const { transforms, databases } = spec.replication;
  const [key = ''] = namedIn(world.facts.spec.objects ?? [], opened, renamedBy(transforms));
  const { id, ...settings } = settingsOf(request);
  const database = databaseOn(key, opened, { id, databases });
  if (typeof database === 'string') return refuse('Unplannable', database);
  const namespaces = [...namespacesIn(chosenPoint(opened, database, transforms).manifest)];
  const drill = { ...settings, id, namespaces, database, checks: [] };
  const wanted = wantedPoint(request, drill);
  const isMounted = mountedIn(wanted)(renamedKey(key, namespacesOf(drill))) !== 'no';
  const cause = `only its operator can start the database on ${key}: list its kind in spec.verification.customResources`;
  const units = isMounted ? planUnits(request, wanted) : refuse('Unplannable', cause);
  if (units.kind === 'refused') return units;
  const steps = [...units.restores, ...verifySteps(wanted, databases, 'Test')];
  return {
    kind: 'planned',
    plan: { ...frozen, drill },
    steps: [pendingStep('Prepare'), ...steps, pendingStep('Cleanup'), pendingStep('Report')],
  };
}

/** Collects the namespaces and checks of a DR test. */
function settingsOf({ world, spec, permitted: manifest, guard }: PlanRequest): DrTest {
  const { executionUid, lastProven, facts } = world;
  const { checks, customResources, copyFromNamespace, allowEgress, withoutIsolation } = spec.verification;
  const ofClones = replicatorsOf(spec).flatMap(({ cloudNativePG }) =>
    cloudNativePG ? [namespacedName(cloudNativePG.cluster, spec).namespace] : [],
  );
  const namespaces = [...new Set([...namespacesIn(manifest), ...ofClones])];
  // The applications of a joint test share one ID, and with it their helper and its DNS proxy.
  const { partOf } = facts.spec;
  const peers = partOf?.testNamespaces?.filter((name) => !namespaces.includes(name));
  const isOutside = ({ service }: EgressEntry): boolean =>
    service === API_SERVICE || peers?.includes(service?.split('/')[0] ?? '') !== true;
  return {
    id: drTestId(partOf?.uid ?? executionUid),
    ...(peers && { peers }),
    namespaces,
    ...(lastProven === undefined ? {} : { lastProven }),
    checks,
    customResources,
    ...(copyFromNamespace && { copyFromNamespace }),
    withoutIsolation,
    ...(allowEgress && { allowEgress: allowEgress.filter(isOutside) }),
    ...(guard && needsHelper(spec.verification, manifest) && { guard: { ...guard, keepsNames: true } }),
  };
}

/** Compares a recovery point with the part of it that the test restores, to plan which data the test reads. */
function testedData(
  whole: OpenPoint,
  tested: TransformedPoint,
  test: DrTest,
  spec: DRScenarioSpec,
): DrTest['data'] {
  const names = namespacesOf(test);
  const restored = new Set(tested.manifest.objects.map(({ key }) => key));
  const view = isDrTestPoint(tested) ? tested : undefined;
  // The data of these resources is tested through their workloads.
  for (const key of view?.withoutOperator.resources ?? []) restored.add(renamedKey(key, names));
  const omitted = whole.manifest.objects.flatMap(({ key }) =>
    restored.has(renamedKey(key, names)) ? [] : (whole.object(key) ?? []),
  );
  const mounted = mountedIn(tested);
  const isStarted = (claim: string): boolean => mounted(renamedKey(claim, names)) !== 'no';
  const renamed = [...(view?.changedNames.keys() ?? [])].flatMap((key) => view?.original.object(key) ?? []);
  const data = planCoverage({ volumes: whole.manifest.volumes ?? [], omitted, renamed, isStarted, spec });
  // The tested point no longer tells these volumes from those that a test empties on purpose.
  const { missing } = storedCopies(whole.manifest, undefined, spec.replication.volumes);
  if (missing === undefined) return data;
  const gap = truncate(`a failover would lose ${describeLossFully({ kind: 'Everything', ...missing })}`, 600);
  const gaps = [gap, ...(data?.gaps ?? [])];
  return { checks: [], unreadPvcs: 0, emptyPvcs: 0, ...data, gaps, lostVolumes: missing.count };
}

/** Builds the report's warnings: what was not tested and, on failure, what changed since the last pass. */
async function drTestWarnings(
  { world, cache, deps }: Pass,
  signal: AbortSignal,
): Promise<Record<'warnings' | 'notes', readonly string[]>> {
  const point = cache.point.opened;
  if (point === undefined || !isDrTestPoint(point) || opensDatabase(world.execution.spec))
    return { warnings: [], notes: [] };
  const hasFailed = outcomeOf(world.steps).kind === 'failed';
  const findings = untestedFindings(
    point.omitted,
    point.original,
    hasFailed,
    point.withoutOperator.resources,
  );
  const { lastProven } = world.plan.drill ?? {};
  if (lastProven === undefined || !hasFailed) return findings;
  try {
    const lastTested = await deps.points(plannedSpec(world)).manifest(lastProven, signal);
    const changes = lastTested && changesSince(lastTested, point.captured);
    return changes === undefined ? findings : { ...findings, warnings: [changes, ...findings.warnings] };
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    return findings;
  }
}
