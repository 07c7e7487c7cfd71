/** Reconciles a DRPolicy: reads its regions, applies its scenarios, and publishes the coverage. */

import type { KubeObject, ObjectMeta } from '../../api/object.ts';
import { truncateToSchema } from '../../api/truncate.ts';
import {
  type DRPolicyStatus,
  drPolicyKind,
  drPolicyStatus,
  type RegionCoverage,
} from '../../api/v1alpha1/dr-policy.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { DRPolicyReason } from '../../api/v1alpha1/reasons/dr-policy.ts';
import { type ConditionUpdate, withConditions } from '../../domain/base/conditions.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { seconds } from '../../domain/base/time.ts';
import { retentionProblem } from '../../domain/data/points/retention.ts';
import { currentNamespaces, isProvided } from '../../domain/records/scenario/facts.ts';
import { dated } from '../../domain/views/overview/coverage-age.ts';
import { coverageOf } from '../../domain/views/policy/coverage.ts';
import {
  generateScenarios,
  isGeneratedBy,
  POLICY_FIELD_MANAGER,
  unusedHooks,
} from '../../domain/views/policy/generate.ts';
import { objectCoverageOf, withInventory } from '../../domain/views/policy/object-coverage.ts';
import { describeProblems, scenariosCondition } from '../../domain/views/policy/scenario-problems.ts';
import type { PolicyObject } from '../../domain/views/region/plan.ts';
import type { Metrics } from '../../reporting/metrics/metrics.ts';
import { after, done, keyText, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { POLICIES, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orRejection } from '../../system/request-outcome.ts';
import { createSlots } from '../../system/runtime/slots.ts';
import { createBackgroundRead } from '../background-read.ts';
import type { Deps, Watched } from '../deps.ts';
import { parsedScenarios } from '../region-order.ts';
import { listRegions, publishStatus } from '../resources.ts';
import { queuedToMove } from '../scenario-owners.ts';
import { type Cause, type GatherDeps, gatherPolicy, type PolicyInputs } from './gather.ts';
import { currentInventory, heldKeys, type InventoryCache } from './inventory.ts';
import type { PolicySource } from './read-source.ts';

export interface DRPolicyDeps extends GatherDeps, Deps<'objective' | 'lifetime'> {
  readonly watched: Pick<Watched, 'executions'>;
  readonly metrics: Pick<Metrics, 'policy'>;
}

const INTERVAL = seconds(20);

/** Losing it only repeats reads and idempotent writes. */
interface PolicyCache {
  /** By scenario name: the manifest that was applied, and the version of the spec that resulted. */
  readonly applied: Map<string, string>;
  readonly inUse: PolicyInputs['inUse'];
  readonly inventory: InventoryCache;
}

/** The policies of a region take turns, so that two do not both take a new namespace. */
export function drPolicyReconciler(deps: DRPolicyDeps): Reconcile {
  const caches = new Map<string, PolicyCache>();
  const turns = createSlots();
  return async (key, signal) => {
    const object = await deps.objective.get(POLICIES, key, signal);
    if (object === undefined || object.metadata.deletionTimestamp !== undefined) {
      caches.delete(keyText(key));
      deps.metrics.policy(keyText(key), undefined);
      return done;
    }
    const cache = caches.getOrInsertComputed(keyText(key), () => ({
      applied: new Map(),
      inUse: new Map(),
      inventory: { read: createBackgroundRead(), graphs: new Map() },
    }));
    const parsed = parseResource(object, drPolicyKind);
    const { updates, ...observed }: Result =
      parsed.kind === 'valid'
        ? await turns.run({ key: parsed.spec.source.region, limit: 1 }, signal, () =>
            enforcePolicy({ ...parsed, namespace: key.namespace ?? '', name: key.name }, cache, deps, signal),
          )
        : { updates: conditionsOf([{ reason: 'InvalidSpec', message: parsed.message }], [undefined]) };
    const current = [...updates, ...(parsed.kind === 'valid' ? retentionConditions(parsed.spec) : [])];
    const conditions = withConditions(
      (parsed.status.conditions ?? []).filter(({ type }) => current.some((update) => update.type === type)),
      current,
      parsed.generation,
      deps.clock.now(),
    );
    const status = truncateToSchema(drPolicyStatus, {
      ...parsed.status,
      ...observed,
      observedGeneration: parsed.generation,
      conditions,
    });
    await publishStatus(deps.objective, drPolicyKind, object, status, signal);
    deps.metrics.policy(keyText(key), status);
    return after(INTERVAL);
  };
}

type Result = Omit<DRPolicyStatus, 'conditions'> & { readonly updates: readonly ConditionUpdate[] };

async function enforcePolicy(
  policy: PolicyObject & { readonly object: KubeObject },
  cache: PolicyCache,
  deps: DRPolicyDeps,
  signal: AbortSignal,
): Promise<Result> {
  const list = async (): Promise<readonly KubeObject[]> =>
    (await deps.cachedObjective.list(SCENARIOS, {}, signal)).items;
  const known = parsedScenarios(await list());
  const { source, recovery, following, inSource, inRecovery, problems } = await gatherPolicy(
    { policy, annotations: policy.object.metadata.annotations, scenarios: known, inUse: cache.inUse },
    deps,
    signal,
  );
  const inventory =
    source && (await currentInventory(cache.inventory, policy, source.namespaces, known, deps, signal));
  // What is left in a source that the applications have left may be outdated.
  const selectable = inSource && withInventory(inSource, policy.spec, following ? undefined : inventory);
  const objects = await list();
  const scenarios = parsedScenarios(objects);
  const live = new Map(objects.map((one) => [keyText(one.metadata), one.metadata]));
  const rejections: string[] = [];
  const queued = queuedToMove(deps.watched.executions());
  const manifests = generateScenarios(policy, selectable, scenarios, queued, inRecovery);
  for (const manifest of manifests) {
    const { name } = manifest.metadata;
    const before = live.get(keyText(manifest.metadata));
    const version = (of: ObjectMeta | undefined): string =>
      JSON.stringify([manifest, of?.uid, of?.generation]);
    if (cache.applied.get(name) === version(before) || before?.deletionTimestamp !== undefined) continue;
    const options = { fieldManager: POLICY_FIELD_MANAGER, force: true };
    const applied = await orRejection(deps.objective.apply(manifest, options, signal));
    if (applied instanceof KubeError) rejections.push(applied.message);
    else cache.applied.set(name, version(applied.metadata));
  }
  const own = scenarios.filter(isGeneratedBy(policy));
  rejections.push(...describeProblems(own, deps.clock.now(), ({ reason }) => reason === 'InvalidSpec'));
  if (selectable) rejections.push(...unusedHooks(policy.spec, manifests, selectable));
  const [now, regions] = [deps.clock.now(), await listRegions(deps.cachedObjective, signal)];
  const coverageIn = (spec: PolicyObject['spec'], { namespaces, pvcs }: PolicySource): RegionCoverage =>
    dated(coverageOf({ ...policy, spec }, namespaces, pvcs, scenarios, now, regions), now);
  const holders = inventory?.added.length ? scenarios : [];
  const held = await heldKeys(cache.inventory, policy.spec.source.region, holders, deps.objective, signal);
  const provided = own.filter(isProvided).flatMap(currentNamespaces);
  const coverage = source && {
    ...coverageIn(policy.spec, {
      ...source,
      namespaces: withInventory(source.namespaces, policy.spec, inventory),
    }),
    ...(inventory && {
      objects: objectCoverageOf(policy.spec, inventory, held, source.namespaces, provided),
    }),
  };
  const recoveryCoverage =
    recovery &&
    coverageIn({ ...policy.spec, source: policy.spec.recovery, recovery: policy.spec.source }, recovery);
  const rejected: Cause[] =
    rejections.length === 0 ? [] : [{ reason: 'ScenarioRejected', message: firstFew(rejections, 3, '; ') }];
  const note =
    recovery && following?.until === undefined
      ? [`the policy has followed its applications to ${policy.spec.recovery.region}`]
      : [];
  return {
    ...(source && { sourceCluster: source.clusterUid, coverage }),
    following,
    recoveryCoverage: following && (recoveryCoverage ?? policy.status.recoveryCoverage),
    updates: [
      ...conditionsOf(
        [...rejected, ...problems],
        following ? [coverage, recoveryCoverage] : [coverage],
        note,
        inventory ? undefined : (cache.inventory.failure?.message ?? 'they are being listed'),
      ),
      scenariosCondition(own, manifests.length - own.length, now),
    ],
  };
}

function retentionConditions({ template, tiers }: PolicyObject['spec']): readonly ConditionUpdate[] {
  const replication = template?.replication;
  const [message] = tiers.flatMap(
    ({ objectives }) => (replication && retentionProblem({ replication, objectives })) ?? [],
  );
  const reason: DRPolicyReason = 'MaxAgeTooShort';
  return message === undefined ? [] : [{ type: 'RetentionValid', status: 'False', reason, message }];
}

/**
 * @param coverages one for each region that the policy reports on; undefined if it was not read
 * @param unread why the source has no recent inventory
 */
function conditionsOf(
  problems: readonly Cause[],
  coverages: readonly (RegionCoverage | undefined)[],
  notes: readonly string[] = [],
  unread?: string,
): readonly ConditionUpdate[] {
  const [problem] = problems;
  const messages = problem
    ? problems.map(({ message }) => message)
    : ['every selected application has a scenario'];
  const ready: Cause = {
    reason: problem?.reason ?? 'Generated',
    message: [...messages, ...notes].join('; '),
  };
  const entries = coverages.flatMap((coverage) => [
    ...(coverage?.entries ?? []),
    ...(coverage?.objects?.entries ?? []),
  ]);
  const gaps = [...new Set(entries.filter(({ state }) => state === 'Unprotected').map(({ name }) => name))];
  const covered = (): Cause & Pick<ConditionUpdate, 'status'> => {
    if (coverages.includes(undefined)) return { ...ready, status: 'Unknown' };
    if (gaps.length > 0)
      return { status: 'False', reason: 'NotCovered', message: `not protected: ${firstFew(gaps, 10)}` };
    if (unread !== undefined) {
      const message = `cluster-scoped and system objects are not known: ${unread}`;
      return { status: 'Unknown', reason: 'ObjectsUnread', message };
    }
    const message = `every namespace, PVC and added object is ${coverages.some((one) => one?.namespaces.backedUp) ? 'backed up' : 'protected'} or ignored`;
    return { status: 'True', reason: 'Covered', message };
  };
  return [
    { type: 'Ready', status: problem === undefined ? 'True' : 'False', ...ready },
    { type: 'Covered', ...covered() },
  ];
}
