/**
 * Recognises leader election state in ConfigMaps and Endpoints. The recorded leader is a process in the source
 * region, so the state must not be restored. An object that holds only election state is not copied. An object
 * that also holds configuration is copied without the election state.
 */
import { arrayAt, fieldsAt, omit, textAt } from '../../../api/fields.ts';
import { type KubeObject, withMetadata } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { isScheduled } from '../../objects/status.ts';

/** The annotation that client-go, and software built on it, used before Leases existed. */
const LEADER_RECORD = 'control-plane.alpha.kubernetes.io/leader';

/** Patroni's annotations for the leader, the initialisation state of the database and its timeline history. */
const PATRONI_ANNOTATIONS: ReadonlySet<string> = new Set([
  'acquireTime',
  'failsafe',
  'history',
  'initialize',
  'leader',
  'member',
  'optime',
  'quorum',
  'renewTime',
  'retain_slots',
  'scheduled_at',
  'slots',
  'sync_standby',
  'transitions',
  'ttl',
]);
/** The annotation with the database cluster's configuration, which Patroni stores next to its election state. */
const PATRONI_SETTINGS = 'config';

const ELECTION_KINDS: ReadonlySet<string> = new Set(['ConfigMap', 'Endpoints']);

/** Whether an object holds nothing but leader election state. */
export function isLeaderElection(object: KubeObject): boolean {
  const annotations = object.metadata.annotations ?? {};
  if (annotations[LEADER_RECORD] !== undefined) return true;
  return isSpringElection(object) || (isPatroniObject(object) && annotations[PATRONI_SETTINGS] === undefined);
}

/** Patroni writes only annotations, so a ConfigMap with data belongs to something else. */
function isPatroniObject(object: KubeObject): boolean {
  if (!ELECTION_KINDS.has(kindOf(object)) || fieldsAt(object, 'data') !== undefined) return false;
  return Object.keys(object.metadata.annotations ?? {}).some((name) => PATRONI_ANNOTATIONS.has(name));
}

/** Spring Cloud Kubernetes records leaders in `leader.id.<role>` keys. */
function isSpringElection(object: KubeObject): boolean {
  const keys = Object.keys(fieldsAt(object, 'data') ?? {});
  return (
    kindOf(object) === 'ConfigMap' && keys.length > 0 && keys.every((key) => key.startsWith('leader.id.'))
  );
}

/** Strips election state from an object that also holds configuration. Returns any other object unchanged. */
export function withoutElection(object: KubeObject): KubeObject {
  const { annotations = {} } = object.metadata;
  if (annotations[PATRONI_SETTINGS] === undefined || !isPatroniObject(object)) return object;
  return withMetadata(object, { annotations: omit(annotations, [...PATRONI_ANNOTATIONS]) });
}

/**
 * Returns the annotations to remove when the members' volumes were replaced. Patroni elects no member that is far
 * behind the recorded WAL position. It names its objects after its cluster, which is also a label of them and its Pods.
 * @param members the Pods that the StatefulSet will have
 * @param pods those that exist. The state belongs to any running member, also one of another StatefulSet.
 */
export function staleElectionKeys(
  object: KubeObject,
  members: readonly KubeObject[],
  pods: readonly KubeObject[],
): readonly string[] {
  const { name, labels = {}, annotations = {} } = object.metadata;
  const scopes = Object.entries(labels).filter(
    ([, value]) => value === name || value === name.replace(/-(config|leader|sync|failover)$/, ''),
  );
  const isInScope = ({ metadata }: KubeObject): boolean =>
    scopes.some(([label, value]) => metadata.labels?.[label] === value);
  const isMember = (pod: KubeObject): boolean =>
    members.some(({ metadata }) => metadata.name === pod.metadata.name) ||
    (isInScope(pod) && pod.metadata.annotations?.['status'] !== undefined);
  if (!isPatroniObject(object) || !members.some(isInScope) || pods.filter(isScheduled).some(isMember))
    return [];
  return Object.keys(annotations).filter((key) => PATRONI_ANNOTATIONS.has(key));
}

/** Whether an Endpoints or EndpointSlice object points to Pods, whose addresses differ in every cluster. */
export function hasPodEndpoints(object: KubeObject): boolean {
  const isPodAddress = (address: unknown): boolean =>
    textAt(address, 'targetRef', 'kind') === 'Pod' || textAt(address, 'nodeName') !== undefined;
  const addresses = arrayAt(object, 'subsets').flatMap((subset) => [
    ...arrayAt(subset, 'addresses'),
    ...arrayAt(subset, 'notReadyAddresses'),
  ]);
  return [...arrayAt(object, 'endpoints'), ...addresses].some(isPodAddress);
}
