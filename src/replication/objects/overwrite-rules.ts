/**
 * Decides what to do with an object to be restored, given the target's object of the same name. This is the only
 * place that decides who owns an object. The name alone proves nothing, since a staging application may use the same
 * names, so the decision rests on the object's field managers and owners. Pure.
 */
import { groupOf, type KubeObject } from '../../api/object.ts';
import { isOurs, SOURCE_UID_ANNOTATION, scenarioOf } from '../../api/ownership.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import { isRbac } from '../../domain/data/transforms/limits.ts';
import { type Adoption, isInFence, mayAdopt } from '../../domain/graph/gitops/adoption.ts';
import { describeTracker, hasSameTracker, trackerOf } from '../../domain/graph/gitops/tracking.ts';
import { isSystemComponent } from '../../domain/graph/selection/cluster-components.ts';
import { isCustom, kindOf } from '../../domain/objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../domain/objects/pod-template.ts';
import { allows, type Grant, isTenant, TO_PATCH } from '../../domain/records/access/grant.ts';
import { isInert } from '../../domain/records/journal/conflicts.ts';
import type { FailureExplanation } from '../apply-outcome.ts';
import type { RestoringScenario, ScenarioIdentity, ScenarioName } from '../scenario.ts';
import { canonicalJson } from './digest.ts';
import { controllersOf, isBare } from './field-managers.ts';
import {
  checkShared,
  contentDifferences,
  differenceOf,
  isNamespacePolicy,
  type SharedRequirements,
} from './shared-objects.ts';

// The rules that let a restore use a namespaced object that would otherwise be a conflict.

interface AdoptionContext {
  /** Whether no other application runs in the namespace. */
  readonly isPrepared?: boolean;
  /** For a PVC: whether the StatefulSet or custom resource that created it is the application's own. */
  readonly hasOwnCreator?: boolean;
}

/** `adopt` overwrites and labels the object, `accept` uses it unchanged. */
type Reuse = 'adopt' | 'accept';

/** @returns undefined if the object is a conflict */
export function reuseOf(
  captured: KubeObject,
  existing: KubeObject,
  adoption: Adoption | undefined,
  context: AdoptionContext,
): Reuse | undefined {
  if (existing.kind === 'PersistentVolumeClaim')
    return adoption?.replacesPvcs === true && isOwnPvc(captured, existing, adoption, context)
      ? 'adopt'
      : undefined;
  if (scenarioOf(existing) !== undefined) return reuseOfShared(captured, existing, adoption);
  if (adoption === undefined) return undefined;
  if (mayAdopt(captured, existing, adoption)) return 'adopt';
  if (contentDifferences(captured, existing).length > 0) return undefined;
  if (isInFence(existing, adoption)) return 'adopt';
  // An identical Service or workload may still belong to a staging copy that has its own data.
  return isInert(existing) ? 'accept' : context.isPrepared === true ? 'adopt' : undefined;
}

/** Equal specs say nothing about the data, so they never make a PVC the application's own. */
const isOwnPvc = (
  captured: KubeObject,
  existing: KubeObject,
  adoption: Adoption,
  { hasOwnCreator }: AdoptionContext,
): boolean =>
  scenarioOf(existing) === undefined &&
  (mayAdopt(captured, existing, adoption) ||
    (hasOwnCreator === true && (adoption.policy !== 'Identical' || isInFence(existing, adoption))));

/** Another scenario has restored the object. It is shared if it is a copy of the same object. */
function reuseOfShared(captured: KubeObject, existing: KubeObject, adoption?: Adoption): Reuse | undefined {
  const { uid } = captured.metadata;
  const isSame =
    (uid !== undefined && existing.metadata.annotations?.[SOURCE_UID_ANNOTATION] === uid) ||
    // The original in a fenced region has the label of whichever scenario left first.
    (existing.metadata.uid !== undefined &&
      captured.metadata.annotations?.[SOURCE_UID_ANNOTATION] === existing.metadata.uid) ||
    (isInert(existing) && contentDifferences(captured, existing).length === 0);
  if (!isSame) return undefined;
  // The other scenario's standby is inactive, and that scenario may remove it.
  return adoption !== undefined && isStandby(existing) ? 'adopt' : 'accept';
}

/** Whether a policy or RBAC object in a tenant's namespace may be the administrator's, and so must not be replaced. */
export const isImposed = (
  captured: KubeObject,
  existing: KubeObject,
  scenario: ScenarioName,
  grant: Grant | undefined,
): boolean =>
  isTenant(grant) &&
  !allows(grant, TO_PATCH) &&
  (isNamespacePolicy(existing) || isRbac(existing) || existing.kind.endsWith('Policy')) &&
  !isOurs(existing, scenario) &&
  !hasSameTracker(captured, existing) &&
  contentDifferences(captured, existing).length > 0;

export type Decision =
  | { readonly kind: 'create' }
  /** Antipode already owns the object. Its fields are force-applied, and other managers' fields are kept. */
  | { readonly kind: 'update'; readonly existing: KubeObject }
  /** The object is the application's own, but a deployer or user created it. It is labelled and overwritten. */
  | { readonly kind: 'adopt'; readonly existing: KubeObject }
  /** Antipode does not own the object but can use it unchanged. `note` reports differences that may matter. */
  | { readonly kind: 'accept'; readonly existing: KubeObject; readonly note?: string }
  /** The cluster created the object. The source's fields are added, but never by force. */
  | { readonly kind: 'complement'; readonly existing: KubeObject }
  /** The object belongs to someone else. For a shared object, `why` explains what makes it unusable. */
  | { readonly kind: 'foreign'; readonly owner: ForeignOwner; readonly why?: FailureExplanation }
  | { readonly kind: 'being-deleted'; readonly existing: KubeObject };

/** The remedy depends on the owner: a controller would recreate an object that is deleted. */
export type ForeignOwner =
  | { readonly kind: 'scenario'; readonly name: string }
  | { readonly kind: 'controller'; readonly name: string }
  /** `adopt` is the value of `spec.gitOps.adopt` that would make the object the application's own. */
  | { readonly kind: 'deployer'; readonly name: string; readonly adopt: Adoption['policy'] }
  /** A PVC that is the application's own, but that cannot be replaced without a fence. */
  | { readonly kind: 'unfenced' }
  | { readonly kind: 'user' };

/** Optional context beyond the two objects themselves. */
export interface OwnershipContext extends AdoptionContext {
  /** The captured object's field managers; undefined if the point does not record them. */
  readonly managers?: readonly string[] | undefined;
  /** Only Antipode's own copy of it is changed, whatever `gitOps.adopt` allows. */
  readonly isSpared?: boolean | undefined;
  /** The operator of a custom resource in the point writes the existing object, so Antipode does not. */
  readonly isOperated?: boolean;
  /** The owner chain of the existing object. */
  readonly owners?: readonly KubeObject[];
  /** Custom resources that both objects name in a label or annotation, and the owners of those resources. */
  readonly named?: readonly KubeObject[];
  /** Objects of the same kind and name in the target's other namespaces. */
  readonly sameNameObjects?: readonly KubeObject[];

  /** What the point requires of a shared, cluster-scoped object. */
  readonly needs?: SharedRequirements;
}

/**
 * @param captured the object in the point
 * @param existing the object in the target, if any
 */
export function decide(
  captured: KubeObject,
  existing: KubeObject | undefined,
  scenario: RestoringScenario,
  context: OwnershipContext = {},
): Decision {
  if (existing === undefined) return { kind: 'create' };
  if (existing.metadata.deletionTimestamp !== undefined) return { kind: 'being-deleted', existing };
  const isKept =
    isSystemComponent(existing) ||
    (context.isSpared === true && !isOurs(existing, scenario) && !isStandby(existing));
  // An existing PVC lacks the point's data.
  if (isKept && existing.kind === 'PersistentVolumeClaim')
    return { kind: 'foreign', owner: foreignOwnerOf(captured, existing, context) };
  if (isKept) return accepted(existing, differenceOf(captured, existing));
  if (isOurs(existing, scenario))
    return { kind: context.isOperated === true ? 'accept' : 'update', existing };
  // An administrator may have prepared the namespace with its own quotas and policies, so it is used but not taken
  // over. Conflicts inside it are detected per object. Its labels and annotations are handled in
  // restore/existing-namespace.ts.
  if (kindOf(captured) === 'Namespace') return { kind: 'accept', existing };
  // A default ServiceAccount is captured only if it has extra fields, such as pull secrets or a cloud identity.
  if (isDefaultServiceAccount(captured)) return { kind: 'complement', existing };
  if (isClusterCreated(captured)) return { kind: 'accept', existing };
  if (captured.metadata.namespace === undefined) return decideShared(captured, existing, context);
  return decideNamespaced(captured, existing, scenario, context);
}

function decideNamespaced(
  captured: KubeObject,
  existing: KubeObject,
  scenario: RestoringScenario,
  context: OwnershipContext,
): Decision {
  const { adoption } = scenario;
  const reuse = (): Reuse | undefined => reuseOf(captured, existing, adoption, context);
  // An operator's PVC must get the point's data too, so it is not left to that operator.
  if (existing.kind === 'PersistentVolumeClaim' && reuse() === 'adopt') return { kind: 'adopt', existing };
  const rule = ACCEPT_RULES.find(({ when }) => when(existing, { ...context, scenario, captured }));
  if (rule !== undefined) return accepted(existing, rule.note?.(captured, existing));
  const shared = isNamespacePolicy(captured) ? decideShared(captured, existing, context) : undefined;
  if (shared?.kind === 'accept') return shared;
  const how = reuse();
  if (how === 'adopt') return { kind: 'adopt', existing };
  if (how === 'accept') return accepted(existing, differenceOf(captured, existing));
  const needsFence =
    existing.kind === 'PersistentVolumeClaim' &&
    adoption !== undefined &&
    isOwnPvc(captured, existing, adoption, context);
  if (shared !== undefined) return shared;
  if (needsFence) return { kind: 'foreign', owner: { kind: 'unfenced' } };
  return { kind: 'foreign', owner: foreignOwnerOf(captured, existing, context) };
}

const accepted = (existing: KubeObject, note: string | undefined): Decision =>
  note === undefined ? { kind: 'accept', existing } : { kind: 'accept', existing, note };

interface AcceptRule {
  readonly when: (
    existing: KubeObject,
    known: OwnershipContext & { scenario: ScenarioIdentity; captured: KubeObject },
  ) => boolean;
  readonly note?: (captured: KubeObject, existing: KubeObject) => string | undefined;
}

/** The cases in which a namespaced object that Antipode does not own is accepted and left to its controller. */
const ACCEPT_RULES: readonly AcceptRule[] = [
  {
    // A controller created it from a restored object: an Ingress's Certificate, or a Database's StatefulSet.
    when: (_, { scenario, owners = [] }) => owners.some((owner) => isOurs(owner, scenario)),
    note: regeneratedSecretNote,
  },
  {
    // The same case without an owner reference: a Certificate's Secret names the Certificate in an annotation.
    when: (existing, { scenario, owners = [], named = [], managers }) =>
      owners.length === 0 &&
      hasSameController(existing, managers) &&
      named.some((candidate) => isOurs(candidate, scenario)),
    note: regeneratedSecretNote,
  },
  {
    // A platform controller creates it in every namespace: ServiceAccounts, pull secrets, a mesh's CA certificate.
    when: (existing, { owners = [], named = [], sameNameObjects = [], managers }) =>
      isPlatformKind(existing) &&
      named.length === 0 &&
      owners.every(({ metadata }) => metadata.namespace === undefined) &&
      hasSameController(existing, managers) &&
      sameNameObjects.some((other) => hasSameController(other, controllersOf(existing))),
  },
  {
    // A platform controller creates it in this namespace only, for example per team, and did so in the source too.
    when: (existing, { owners = [], named = [], managers, isPrepared = false }) =>
      isPrepared &&
      isPlatformKind(existing) &&
      named.length === 0 &&
      owners.length === 0 &&
      managers !== undefined &&
      hasSameController(existing, managers),
    note: differenceOf,
  },
  {
    // The same case for a ServiceAccount that has only a name, for which Kubernetes records no manager.
    when: (existing, { isPrepared = false, captured }) =>
      isPrepared && captured.kind === 'ServiceAccount' && isBare(captured) && isBare(existing),
  },
];

/**
 * Whether the existing object was created by a controller that also wrote the other object.
 * @param managers the other object's field managers, if known
 */
function hasSameController(existing: KubeObject, managers: readonly string[] | undefined): boolean {
  const controllers = controllersOf(existing);
  return managers === undefined
    ? controllers.length > 0
    : controllers.some((candidate) => managers.includes(candidate));
}

/**
 * Kinds that always belong to an application, never to the platform. They need listing because a controller that
 * creates the PVCs of every StatefulSet, or a database for every tenant, also creates many objects with one name.
 */
const APPLICATION_KINDS: ReadonlySet<string> = new Set([
  ...WORKLOAD_KINDS,
  'Endpoints',
  'EndpointSlice.discovery.k8s.io',
  'Ingress.networking.k8s.io',
  'PersistentVolumeClaim',
  'Service',
]);

const isPlatformKind = (object: KubeObject): boolean =>
  !APPLICATION_KINDS.has(kindOf(object)) && !isCustom(groupOf(object.apiVersion));

function decideShared(captured: KubeObject, existing: KubeObject, context: OwnershipContext): Decision {
  const use = checkShared(captured, existing, context.needs);
  return use.kind === 'fits'
    ? accepted(existing, use.note)
    : { kind: 'foreign', owner: foreignOwnerOf(captured, existing, context), why: use.why };
}

function foreignOwnerOf(captured: KubeObject, existing: KubeObject, context: OwnershipContext): ForeignOwner {
  const scenario = scenarioOf(existing);
  if (scenario !== undefined) return { kind: 'scenario', name: scenario };
  const owner = context.owners?.[0];
  if (owner !== undefined) return { kind: 'controller', name: `${owner.kind} ${owner.metadata.name}` };
  const tracker = trackerOf(existing);
  if (tracker !== undefined && existing.metadata.namespace !== undefined)
    return {
      kind: 'deployer',
      name: describeTracker(tracker),
      adopt: hasSameTracker(captured, existing) ? 'Tracked' : 'All',
    };
  const [controller] = controllersOf(existing);
  return controller ? { kind: 'controller', name: controller } : { kind: 'user' };
}

/** TLS certificates are reissued in each region and are interchangeable. */
const TLS_SECRET_TYPE = 'kubernetes.io/tls';

/** Warns if a regenerated Secret differs, because restored data may depend on the original password or key. */
function regeneratedSecretNote(captured: KubeObject, existing: KubeObject): string | undefined {
  if (captured.kind !== 'Secret' || captured['type'] === TLS_SECRET_TYPE) return undefined;
  if (canonicalJson(captured['data']) === canonicalJson(existing['data'])) return undefined;
  return 'its controller regenerated it before it could be restored, and its content differs from the source: restored data may still need the original values';
}

export function isDefaultServiceAccount({ apiVersion, kind, metadata }: KubeObject): boolean {
  return kind === 'ServiceAccount' && groupOf(apiVersion) === '' && metadata.name === 'default';
}

/** Whether Kubernetes creates this object automatically in every cluster or namespace. */
function isClusterCreated(object: KubeObject): boolean {
  const { name, namespace, labels } = object.metadata;
  switch (kindOf(object)) {
    case 'ConfigMap':
      return name === 'kube-root-ca.crt';
    case 'Service':
      return name === 'kubernetes' && namespace === 'default';
    case 'PriorityClass.scheduling.k8s.io':
      return name.startsWith('system-');
    case 'ClusterRole.rbac.authorization.k8s.io':
    case 'ClusterRoleBinding.rbac.authorization.k8s.io':
      return name.startsWith('system:') || labels?.['kubernetes.io/bootstrapping'] === 'rbac-defaults';
    default:
      return false;
  }
}
