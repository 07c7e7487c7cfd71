/**
 * Labels and annotations that mark objects as created by Antipode for a scenario.
 * Only marked objects are ever modified. Any other object in the target cluster
 * belongs to another owner, even if its name matches or it has a copy of a mark.
 */

import { createHash } from 'node:crypto';
import { arrayAt, at, parseJson, textAt } from './fields.ts';
import type { KubeObject } from './object.ts';

/**
 * Field manager of every write, and the user agent: the API server names the
 * manager of a plain POST after the user agent, and the two must match.
 */
export const FIELD_MANAGER = 'antipode';
/** Label on every object created for a scenario: `<namespace>.<name>`. */
export const SCENARIO_LABEL = 'antipode.dev/scenario';
/** Label on helper objects for copying or restoring volumes. The value is their purpose. */
export const PURPOSE_LABEL = 'antipode.dev/volume-purpose';
/** Label on a PersistentVolume that is retained for its unreplicated data. The value is as for {@link SCENARIO_LABEL}. */
export const KEPT_LABEL = 'antipode.dev/kept-for';
/** Annotation on restored objects: the recovery point they were last restored from. Not on a custom resource that owns workloads. */
export const RECOVERY_POINT_ANNOTATION = 'antipode.dev/recovery-point';
/** Annotation on restored objects: digest of the desired state, used to skip identical writes. */
export const DESIRED_DIGEST_ANNOTATION = 'antipode.dev/wished';

/** Annotation on restored objects: the UID in the source, which shows that two scenarios restore the same object. */
export const SOURCE_UID_ANNOTATION = 'antipode.dev/source-uid';

/** Lists the fields of `spec` that are chosen although no field manager shows it. It is never written to a cluster. */
export const CHOSEN_ANNOTATION = 'antipode.dev/chosen';

/** Annotation on a restored custom resource until the identity in its status is written. */
export const IDENTITY_PENDING_ANNOTATION = 'antipode.dev/identity-pending';

/** Label on a fence's policy and binding. The value is the same as for {@link SCENARIO_LABEL}. */
export const FENCE_LABEL = 'antipode.dev/gate';
/** Label on a suspended deployer. It ends with the value of {@link SCENARIO_LABEL}. */
export const SUSPENSION_LABEL_PREFIX = 'suspended.antipode.dev/';
/** Annotation on objects that fencing has parked: a suspended Job, a Pod saved in a PodTemplate, webhooks set to fail open. */
export const PARKED_ANNOTATION = 'antipode.dev/parked';
/** Label on a Pod that a fence has isolated instead of deleted, and on its NetworkPolicy. Its value is the Pod's UID. */
export const ONLY_COPY_LABEL = 'antipode.dev/only-copy';
/** On a VirtualMachine that was running when Antipode stopped its Pod: its generation at that time. */
export const WAS_RUNNING_ANNOTATION = 'antipode.dev/was-running';

/** Annotation set to the unfencing epoch on Pod controllers, so that they retry creating Pods immediately. */
export const UNFENCED_ANNOTATION = 'antipode.dev/opened';
/** On a Pod that keeps members of a database from starting, and on the objects that keep its clients away. */
export const PLACEHOLDER_LABEL = 'antipode.dev/placeholder';
/** On the temporary objects with which `install` checks the installation. */
export const CHECK_LABEL = 'antipode.dev/install-check';
/** On the objects that keep a database's clients away: the UID of the execution that has created them. */
export const HELD_BY_LABEL = 'antipode.dev/held-by';
/** Followed by the name of a profile. On the first PVC of a database: how far its preparation for a start has got. */
export const START_ANNOTATION_PREFIX = 'start.antipode.dev/';

/** Annotation that a user sets on a DRScenario to confirm that missing points are lost: names separated by commas or spaces. */
export const POINTS_GONE_ANNOTATION = 'antipode.dev/points-gone';

/** The length limit of a label value, and of the names of namespaces, Jobs and other objects that labels refer to. */
export const LABEL_LIMIT = 63;
const HASH_LENGTH = 16;

/**
 * Returns `text` if it fits in `limit` characters. Otherwise returns a prefix and a
 * hash of the whole text, so that texts with the same prefix stay distinct.
 */
export function boundedName(text: string, limit: number): string {
  if (text.length <= limit) return text;
  return `${prefixBeforeHash(text, limit)}-${hashOf(text)}`;
}

/**
 * Builds a unique name from several parts whose concatenation could be ambiguous: a readable
 * prefix of `text`, followed by a hash of `identity`.
 */
export function distinctName(text: string, identity: readonly string[], limit: number): string {
  const hash = hashOf(JSON.stringify(identity));
  return `${prefixBeforeHash(text, limit)}-${hash}`;
}

/** Whether a result of {@link boundedName} may differ from its input. */
const mayBeShortened = (name: string): boolean => new RegExp(`-[0-9a-f]{${HASH_LENGTH}}$`).test(name);

const hashOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, HASH_LENGTH);

/** The longest prefix that leaves room for a hash within `limit`. */
export const prefixBeforeHash = (text: string, limit: number): string =>
  text.slice(0, limit - HASH_LENGTH - 1).replace(/[^A-Za-z0-9]+$/, '');

type Named = { readonly namespace: string; readonly name: string };

/** The value of {@link SCENARIO_LABEL} for a scenario. A deleted one may be known only by that value. */
export function scenarioLabel(scenario: Named | string): string {
  if (typeof scenario === 'string') return scenario;
  return boundedName(`${scenario.namespace}.${scenario.name}`, LABEL_LIMIT);
}

/** The parts of a {@link scenarioLabel} that are certain. A long one is cut in its name, or even before its dot. */
export function parseScenarioLabel(label: string): { readonly namespace?: string; readonly name?: string } {
  const [, namespace, name] = /^([^.]+)\.(.+)$/.exec(label) ?? [];
  if (namespace === undefined || name === undefined) return {};
  return mayBeShortened(label) ? { namespace } : { namespace, name };
}

/** Matches the field managers that create objects for Antipode. */
export const OWN_MANAGERS = '^(antipode|velero)';
/** These also keep a mark valid: an administrator who sets it, and the names under which Kubernetes merges managers. */
const MARKING_MANAGER = new RegExp(
  `${OWN_MANAGERS}|^(kubectl-(label|annotate)|before-first-apply|ancient-changes)$`,
);

/**
 * Returns one of Antipode's labels or annotations, unless the field managers show that only others wrote it. Operators
 * pass a resource's metadata on to their objects, and users copy manifests. If no manager is recorded for it, it counts.
 */
export function ownMark(object: KubeObject, map: 'labels' | 'annotations', key: string): string | undefined {
  const value = object.metadata[map]?.[key];
  if (value === undefined) return undefined;
  const writers = arrayAt(object, 'metadata', 'managedFields').filter((entry) => {
    // A capture holds field sets as text.
    const packed = textAt(entry, 'fieldsV1');
    const fields = packed === undefined ? at(entry, 'fieldsV1') : parseJson(packed);
    return at(fields, 'f:metadata', `f:${map}`, `f:${key}`) !== undefined;
  });
  const isOwn = (entry: unknown): boolean => MARKING_MANAGER.test(textAt(entry, 'manager') ?? '');
  return writers.length === 0 || writers.some(isOwn) ? value : undefined;
}

/** Returns the {@link scenarioLabel} of the scenario that an object belongs to. */
export const scenarioOf = (object: KubeObject): string | undefined =>
  ownMark(object, 'labels', SCENARIO_LABEL);

export const isOurs = (object: KubeObject, scenario: Named): boolean =>
  scenarioOf(object) === scenarioLabel(scenario);

/** On a PVC that was restored beside its original. It is not captured while it has this label. */
export const COPY_LABEL = 'antipode.dev/restored-copy';
/** The names of the ConfigMaps in the mover's namespace that record a restore of PVC data start with this. */
export const RESTORE_RECORD_PREFIX = 'antipode-restore-';

/** On each CRD: the release series that it belongs to. */
export const SERIES_LABEL = 'antipode.dev/series';
