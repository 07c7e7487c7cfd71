/**
 * Decides whether an existing shared object can be used: CRDs, classes, roles, webhooks, issuers and quotas. The
 * recovery region often has its own, from another release or with other parameters, and other applications rely on
 * them. They are therefore used unchanged whenever they pass the check for their kind. Pure.
 */
import { arrayAt, at, omit, textAt } from '../../api/fields.ts';
import { type KubeObject, refOf } from '../../api/object.ts';
import { PARKED_ANNOTATION } from '../../api/ownership.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { isSharedByConvention } from '../../domain/executions/ownership/scenario-objects.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { FailureExplanation } from '../apply-outcome.ts';
import { differingFields, MAX_LISTED_FIELDS } from './compare.ts';
import { drop } from './editing.ts';
import { normalize } from './normalize.ts';
import { findMissingBinding, findMissingGrant } from './role-coverage.ts';

/** What the rest of a point requires of a shared object. */
export interface SharedRequirements {
  /** For a CRD: the apiVersions of the point's objects of its kind. */
  readonly versions?: readonly string[];
  /** For a StorageClass: the CSI driver of each PVC's snapshot, by PVC key. */
  readonly drivers?: ReadonlyMap<string, string>;
}

export type SharedUse =
  /** `note` reports differences that may matter. */
  | { readonly kind: 'fits'; readonly note?: string | undefined }
  /** The existing object cannot be used. */
  | { readonly kind: 'unfit'; readonly why: FailureExplanation };

type FitCheck = (
  captured: KubeObject,
  existing: KubeObject,
  needs: SharedRequirements,
) => FailureExplanation | undefined;

const always: FitCheck = () => undefined;

/** For these kinds the existing object is used unless the check returns a reason. Custom classes need no entry. */
const CHECKS: Readonly<Record<string, FitCheck>> = {
  LimitRange: always,
  ResourceQuota: always,
  'CustomResourceDefinition.apiextensions.k8s.io': checkCrd,
  'StorageClass.storage.k8s.io': checkStorageClass,
  'VolumeAttributesClass.storage.k8s.io': always,
  'IngressClass.networking.k8s.io': always,
  'PriorityClass.scheduling.k8s.io': always,
  'RuntimeClass.node.k8s.io': always,
  'DeviceClass.resource.k8s.io': always,
  'VirtualMachineClusterInstancetype.instancetype.kubevirt.io': always,
  'VirtualMachineClusterPreference.instancetype.kubevirt.io': always,
  'CSIDriver.storage.k8s.io': always,
  'APIService.apiregistration.k8s.io': always,
  'FlowSchema.flowcontrol.apiserver.k8s.io': always,
  'PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io': always,
  'ClusterRole.rbac.authorization.k8s.io': checkRole,
  'ClusterRoleBinding.rbac.authorization.k8s.io': checkBinding,
  'MutatingWebhookConfiguration.admissionregistration.k8s.io': checkWebhooks,
  'ValidatingWebhookConfiguration.admissionregistration.k8s.io': checkWebhooks,
};

/** Namespace-wide policies, which administrators set and all workloads in the namespace share. */
const NAMESPACE_POLICY_KINDS: ReadonlySet<string> = new Set([
  'LimitRange',
  'NetworkPolicy.networking.k8s.io',
  'ResourceQuota',
]);

export const isNamespacePolicy = (object: KubeObject): boolean => NAMESPACE_POLICY_KINDS.has(kindOf(object));

/** @param captured a cluster-scoped object or a namespace-wide policy, of the same kind as `existing` */
export function checkShared(
  captured: KubeObject,
  existing: KubeObject,
  needs: SharedRequirements = {},
): SharedUse {
  const differs = differingText(captured, existing);
  if (differs === undefined) return { kind: 'fits' };
  const check = CHECKS[kindOf(captured)] ?? (isSharedByConvention(refOf(captured)) ? always : undefined);
  if (check === undefined)
    return { kind: 'unfit', why: { cause: `differs in ${differs}`, remedy: EXCLUDE_REMEDY } };
  const why = check(captured, existing, needs);
  if (why !== undefined) return { kind: 'unfit', why };
  if (SUPERSET_KINDS.has(kindOf(captured))) return { kind: 'fits' };
  return { kind: 'fits', note: usedUnchangedNote(differs) };
}

/** Returns the report note for an object that is used unchanged; undefined if it matches the captured one. */
export function differenceOf(captured: KubeObject, existing: KubeObject): string | undefined {
  const differs = differingText(captured, existing);
  return differs === undefined ? undefined : usedUnchangedNote(differs);
}

const usedUnchangedNote = (differs: string): string =>
  `already exists and is used unchanged; it differs in ${differs}`;

/** Returns the fields in which two objects differ, apart from their metadata. */
export const contentDifferences = (captured: KubeObject, existing: KubeObject): readonly string[] =>
  differingFields(comparableContent(captured), comparableContent(existing));

function differingText(captured: KubeObject, existing: KubeObject): string | undefined {
  // A fence makes webhooks fail open: those in its final capture, and those that a failback finds in the target.
  const isParked = [captured, existing].some((one) => PARKED_ANNOTATION in (one.metadata.annotations ?? {}));
  const fields = contentDifferences(captured, existing).filter(
    (field) => !(isParked && field.endsWith('.failurePolicy')),
  );
  return fields.length === 0 ? undefined : firstFew(fields, MAX_LISTED_FIELDS);
}

/** For these kinds, an object that passes its check grants the same or more, so differences need no note. */
const SUPERSET_KINDS: ReadonlySet<string> = new Set([
  'ClusterRole.rbac.authorization.k8s.io',
  'ClusterRoleBinding.rbac.authorization.k8s.io',
]);

const EXCLUDE_REMEDY = 'exclude it with resources.exclude to use the existing object';
const repairable = (cause: string, fix: string) => ({ cause, remedy: `${fix}, or ${EXCLUDE_REMEDY}` });

/** Returns the comparable content of an object, without its metadata and region-specific CA bundles. */
function comparableContent(object: KubeObject): object {
  const plain = omit(normalize(object), ['apiVersion', 'kind', 'metadata']);
  return CA_BUNDLE_PATHS.reduce(drop, plain);
}

const CA_BUNDLE_PATHS: readonly (readonly string[])[] = [
  ['webhooks', '*', 'clientConfig', 'caBundle'],
  ['spec', 'caBundle'],
  ['spec', 'conversion', 'webhook', 'clientConfig', 'caBundle'],
];

function checkCrd(
  captured: KubeObject,
  existing: KubeObject,
  { versions = [] }: SharedRequirements,
): FailureExplanation | undefined {
  const other = [['names', 'kind'], ['scope']].find(
    (path) => textAt(captured, 'spec', ...path) !== textAt(existing, 'spec', ...path),
  );
  if (other !== undefined)
    return {
      cause: `defines a different resource under the same name: its spec.${other.join('.')} is ${textAt(existing, 'spec', ...other)}`,
      remedy: EXCLUDE_REMEDY,
    };
  const group = textAt(existing, 'spec', 'group') ?? '';
  const unserved = versions.filter((version) => !serves(existing, version.slice(group.length + 1)));
  if (unserved.length === 0) return undefined;
  return {
    cause: `does not serve ${unserved.join(' and ')}, which the captured objects use`,
    remedy:
      'upgrade the operator in that cluster to a release that serves this version; the CRD and its existing objects are kept',
  };
}

/** Without a conversion webhook, versions are interchangeable. See restore/target.ts. */
function serves(existing: KubeObject, version: string): boolean {
  const known = arrayAt(existing, 'spec', 'versions').find((entry) => textAt(entry, 'name') === version);
  const isRenamed = (textAt(existing, 'spec', 'conversion', 'strategy') ?? 'None') === 'None';
  return known !== undefined && (at(known, 'served') === true || isRenamed);
}

function checkStorageClass(
  _: KubeObject,
  existing: KubeObject,
  { drivers = new Map() }: SharedRequirements,
): FailureExplanation | undefined {
  const provisioner = textAt(existing, 'provisioner');
  const [unfit] = [...drivers].filter(([, driver]) => driver !== provisioner);
  if (unfit === undefined) return undefined;
  const [claim, driver] = unfit;
  return {
    cause: `uses the provisioner ${provisioner}, but the data of ${claim} is a snapshot of the driver ${driver}`,
    remedy: `map it to an existing ${driver} class with storageClasses in spec.replication.transforms`,
  };
}

function checkRole(captured: KubeObject, existing: KubeObject): FailureExplanation | undefined {
  const missing = findMissingGrant(captured, existing);
  if (missing === undefined) return undefined;
  return repairable(
    `lacks a permission that the source role grants: ${missing}`,
    'add the permission to the existing role',
  );
}

function checkBinding(captured: KubeObject, existing: KubeObject): FailureExplanation | undefined {
  const missing = findMissingBinding(captured, existing);
  return missing === undefined ? undefined : repairable(missing, 'update the existing binding');
}

function checkWebhooks(captured: KubeObject, existing: KubeObject): FailureExplanation | undefined {
  const namesIn = (object: KubeObject) => arrayAt(object, 'webhooks').map((entry) => textAt(entry, 'name'));
  const missing = namesIn(captured).find((name) => !namesIn(existing).includes(name));
  return missing === undefined ? undefined : repairable(`has no webhook ${missing}`, 'add the webhook to it');
}
