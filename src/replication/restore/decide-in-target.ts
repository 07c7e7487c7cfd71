/**
 * Gathers the context for an ownership decision (objects/overwrite-rules.ts) from the target: the existing object's owners, and
 * whether a platform created the same object in other namespaces. Restores, preflights and dry runs all use it, so
 * they agree. Only existing objects that Antipode does not own cost extra requests.
 */
import { textAt } from '../../api/fields.ts';
import {
  groupOf,
  type KubeObject,
  mainOwnerOf,
  type OwnerReference,
  objectKey,
  parseRefKey,
} from '../../api/object.ts';
import { isOurs, SCENARIO_LABEL, scenarioLabel, scenarioOf } from '../../api/ownership.ts';
import { mayAdopt } from '../../domain/graph/gitops/adoption.ts';
import { parsePvcName, pvcPrefixes } from '../../domain/graph/infer/storage.ts';
import { isCustom, kindOf } from '../../domain/objects/kinds.ts';
import { storageClassOf } from '../../domain/objects/storage-class.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { grantOf, refTo, sharedClient } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { findOne, unlessForbidden } from '../../system/kube/requests.ts';
import { PODS, STATEFUL_SETS } from '../../system/kube/resource-types.ts';
import type { OpenPoint } from '../engine.ts';
import { controllersOf, isWrittenByOperator } from '../objects/field-managers.ts';
import {
  type Decision,
  decide,
  isImposed,
  type OwnershipContext,
  reuseOf,
} from '../objects/overwrite-rules.ts';
import type { SharedRequirements } from '../objects/shared-objects.ts';
import type { RestoringScenario, ScenarioIdentity } from '../scenario.ts';

export interface DecisionContext {
  readonly cluster: Cluster;
  readonly point: OpenPoint;
  readonly scenario: RestoringScenario;
}

/** `type` is the resource type of `captured` in the target. @throws KubeError */
export async function decideInTarget(
  context: DecisionContext,
  key: string,
  candidate: RestoreCandidate,
  signal: AbortSignal,
): Promise<Decision> {
  const { cluster, scenario } = context;
  const { captured, existing } = candidate;
  const decision = await decideOwnership(context, key, candidate, signal);
  const wouldOffer =
    decision.kind === 'foreign' && decision.why === undefined && decision.owner.kind === 'deployer';
  return (decision.kind === 'adopt' || wouldOffer) &&
    existing !== undefined &&
    isImposed(captured, existing, scenario, grantOf(cluster))
    ? { kind: 'foreign', owner: { kind: 'user' }, why: IMPOSED }
    : decision;
}

const IMPOSED = {
  cause:
    "differs; the region's access rules let a scenario replace policies and RBAC objects only if the same deployer manages both copies",
  remedy: 'make them equal, or exclude it with resources.exclude',
};

async function decideOwnership(
  context: DecisionContext,
  key: string,
  { captured, existing, type }: RestoreCandidate,
  signal: AbortSignal,
): Promise<Decision> {
  const { scenario, point } = context;
  if (existing === undefined) return decide(captured, existing, scenario);
  if (isOurs(existing, scenario))
    return decide(captured, existing, scenario, { isOperated: isWrittenByOperator(existing, point) });
  if (captured.metadata.namespace === undefined)
    return decide(captured, existing, scenario, { needs: requirementsOf(captured, point) });
  const { makers: managers, isSpared } = point.manifest.objects.find((entry) => entry.key === key) ?? {};
  const collision = { ...context, captured, existing, type };
  const known = await ownershipContext(collision, signal);
  const facts = {
    ...known,
    managers,
    isSpared,
    owners: (known.owners ?? []).map((owner) => asAdopted(context, owner)),
    named: (known.named ?? []).map((named) => asAdopted(context, named)),
  };
  const decision = decide(captured, existing, scenario, facts);
  if (scenario.adoption === undefined) return decision;
  if (existing.kind === 'PersistentVolumeClaim') {
    const creators = [...facts.owners, ...(await statefulSetsOf(collision, signal))];
    const hasOwnCreator = creators.some((creator) => isOurs(creator, scenario));
    return decide(captured, existing, scenario, { ...facts, hasOwnCreator });
  }
  const needsUsage =
    decision.kind === 'foreign' &&
    reuseOf(captured, existing, scenario.adoption, { isPrepared: true }) !== undefined;
  if (!needsUsage) return decision;
  const isPrepared = !(await isUsedByOthers(context.cluster, captured.metadata.namespace, scenario, signal));
  return decide(captured, existing, scenario, { ...facts, isPrepared });
}

/** Gives an object the label that the restore will give it, so that what it has created counts as the application's. */
function asAdopted({ point, scenario }: DecisionContext, live: KubeObject): KubeObject {
  const captured = point.object(objectKey(live));
  const { adoption } = scenario;
  if (captured === undefined || adoption === undefined || !mayAdopt(captured, live, adoption)) return live;
  const labels = { ...live.metadata.labels, [SCENARIO_LABEL]: scenarioLabel(scenario) };
  return { ...live, metadata: { ...live.metadata, labels, managedFields: [] } };
}

/** Returns the live StatefulSets of the point whose templates give the existing PVC its name. @throws KubeError */
async function statefulSetsOf(context: Collision, signal: AbortSignal): Promise<readonly KubeObject[]> {
  const { cluster, point, existing: pvc } = context;
  const sets = point.manifest.objects
    .flatMap(({ key }) => (key.startsWith('StatefulSet.apps/') ? (point.object(key) ?? []) : []))
    .filter((set) => pvcPrefixes(set).includes(parsePvcName(pvc).place));
  const live = await Promise.all(sets.map(({ metadata }) => cluster.get(STATEFUL_SETS, metadata, signal)));
  return live.flatMap((set) => (set === undefined ? [] : [asAdopted(context, set)]));
}

export interface RestoreCandidate {
  readonly captured: KubeObject;
  readonly existing: KubeObject | undefined;
  readonly type: ResourceType;
}

/** A candidate whose name is taken in the target. */
type Collision = DecisionContext & RestoreCandidate & { readonly existing: KubeObject };

/** @throws KubeError */
async function ownershipContext(context: Collision, signal: AbortSignal): Promise<OwnershipContext> {
  const { existing, type } = context;
  if (scenarioOf(existing) !== undefined) return {};
  const owners = await ownerChainOf(context.cluster, existing, signal);
  const hasNamespacedOwner = owners.some(({ metadata }) => metadata.namespace !== undefined);
  if (hasNamespacedOwner || controllersOf(existing).length === 0) return { owners };
  const named = await namedBy(context, signal);
  if (named.length > 0) return { owners, named };
  // Only their field managers are compared.
  const { name, namespace = '' } = existing.metadata;
  const list = sharedClient(context.cluster).list(type, { fieldSelector: `metadata.name=${name}` }, signal);
  const { items } = await unlessForbidden(list, { items: [] });
  const sameNameObjects = items.filter(
    ({ metadata }) => metadata.name === name && metadata.namespace !== existing.metadata.namespace,
  );
  if (sameNameObjects.length > 0) return { owners, sameNameObjects };
  const isPrepared = !(await isUsedByOthers(context.cluster, namespace, context.scenario, signal));
  return { owners, isPrepared };
}

/**
 * Returns the source's custom resources that both objects name in the same label or annotation, and their owners.
 * Operators use this to link objects that they create without an owner reference.
 * @throws KubeError
 */
async function namedBy({ cluster, point, captured, existing }: Collision, signal: AbortSignal) {
  const [inSource, inTarget] = [captured, existing].map(({ metadata }) => ({
    ...metadata.labels,
    ...metadata.annotations,
  }));
  const values = new Set(
    Object.entries(inSource ?? {}).flatMap(([name, value]) => (inTarget?.[name] === value ? [value] : [])),
  );
  const { objects, leftOut } = point.manifest;
  const refs = [...objects, ...leftOut]
    .flatMap(({ key }) => parseRefKey(key) ?? [])
    .filter(
      (ref) => isCustom(ref.group) && ref.namespace === existing.metadata.namespace && values.has(ref.name),
    );
  const found = await Promise.all(
    refs.map(async (ref) => {
      const resource = await findOne(cluster, ref, ref, signal);
      return resource === undefined ? [] : [resource, ...(await ownerChainOf(cluster, resource, signal))];
    }),
  );
  return found.flat();
}

/** Returns what the rest of the point requires of a shared, cluster-scoped object. */
function requirementsOf(captured: KubeObject, point: OpenPoint): SharedRequirements {
  switch (kindOf(captured)) {
    case 'CustomResourceDefinition.apiextensions.k8s.io': {
      const prefix = `${textAt(captured, 'spec', 'names', 'kind')}.${textAt(captured, 'spec', 'group')}/`;
      const instances = point.manifest.objects.filter(({ key }) => key.startsWith(prefix));
      return { versions: [...new Set(instances.map(({ apiVersion }) => apiVersion))] };
    }
    case 'StorageClass.storage.k8s.io':
      return { drivers: driversOf(captured.metadata.name, point) };
    default:
      return {};
  }
}

function driversOf(name: string, point: OpenPoint): ReadonlyMap<string, string> {
  return new Map(
    (point.manifest.volumes ?? []).flatMap(({ claim, snapshot }) =>
      snapshot !== undefined && storageClassOf(point.object(claim))?.name === name
        ? [[claim, snapshot.driver] as const]
        : [],
    ),
  );
}

// Resolves owner chains in the target, and detects whether another application uses a namespace.

/** Real chains are short: the Secret of a Certificate of an Ingress has two owners. */
const MAX_OWNER_DEPTH = 8;

/** Returns an object's owner, that owner's owner and so on, preferring controllers. @throws KubeError */
export async function ownerChainOf(
  cluster: Cluster,
  object: KubeObject,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const chain: KubeObject[] = [];
  let last: KubeObject | undefined = object;
  while (last !== undefined && chain.length < MAX_OWNER_DEPTH) {
    const owner = mainOwnerOf(last);
    last = owner && (await ownerIn(cluster, owner, object, signal));
    if (last !== undefined) chain.push(last);
  }
  return chain;
}

async function ownerIn(
  cluster: Cluster,
  { apiVersion, kind, name, uid }: OwnerReference,
  owned: KubeObject,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const type = await cluster.typeFor({ group: groupOf(apiVersion), kind }, signal);
  const found = type && (await cluster.get(type, refTo(type, { ...owned.metadata, name }), signal));
  return found?.metadata.uid === uid ? found : undefined;
}

/** Whether a namespace has a Pod from outside this scenario. True if listing Pods is forbidden. @throws KubeError */
export async function isUsedByOthers(
  cluster: Cluster,
  namespace: string,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const { items } = await cluster.list(PODS, { namespace }, signal);
    // Checking one Pod per controller is enough.
    const podsByOwner = new Map(items.map((pod) => [pod.metadata.ownerReferences?.[0]?.uid ?? pod, pod]));
    for (const pod of podsByOwner.values()) {
      const chain = [pod, ...(await ownerChainOf(cluster, pod, signal))];
      if (!chain.some((member) => isOurs(member, scenario))) return true;
    }
    return false;
  } catch (error) {
    if (error instanceof KubeError && error.code === 'Forbidden') return true;
    throw error;
  }
}
