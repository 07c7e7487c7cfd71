/**
 * Builds a fence: a ValidatingAdmissionPolicy and its binding. In a fenced region, the API server itself denies the
 * scenario's Pods, Jobs and PVCs, whoever scales them up. The policy also stores the placement that it was written
 * for, so that an operator that has lost its state can recover it. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, parseJson, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FENCE_LABEL, OWN_MANAGERS, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { type Placement, placement as placementSchema, type Side } from '../../api/v1alpha1/placement.ts';
import { withheld } from '../../domain/data/transforms/withheld.ts';
import { isOpenIn } from '../../domain/executions/fencing/epochs.ts';
import {
  type FencedSide,
  GENERATED,
  MOVER_LABEL,
  POOLER_LABEL,
  SAME_NAME,
} from '../../domain/executions/fencing/pod-membership.ts';
import { IS_CLUSTER_PLUGIN } from '../../domain/graph/selection/cluster-components.ts';
import { isSystemNamespace } from '../../domain/graph/selection/cluster-supplied.ts';
import type { ScenarioName } from '../../replication/scenario.ts';

const PLACEMENT_ANNOTATION = 'antipode.dev/placement';
export const POLICY_API_VERSION = 'admissionregistration.k8s.io/v1';

export const fenceName = (scenario: ScenarioName | string): string =>
  `antipode-gate.${scenarioLabel(scenario)}`;

/** Returns the command that removes the fence without Antipode. */
export const removalCommand = (scenario: ScenarioName | string, nameOf = fenceName): string =>
  `kubectl delete validatingadmissionpolicy,validatingadmissionpolicybinding ${nameOf(scenario)}`;

export const strayHoldName = (scenario: ScenarioName | string): string =>
  `antipode-leftovers.${scenarioLabel(scenario)}`;

export const placementIn = ({ metadata }: KubeObject): Placement | undefined =>
  placementSchema.safeParse(parseJson(metadata.annotations?.[PLACEMENT_ANNOTATION] ?? '')).data;

/** The controllers that a policy spares now. */
export function sparedIn(policy: KubeObject): readonly string[] {
  const variable = arrayAt(policy, 'spec', 'variables').find((one) => at(one, 'name') === 'spared');
  return arrayAt(parseJson(textAt(variable, 'expression') ?? '')).map(String);
}

/** Whether a policy or binding is as it was written. Any other field may exempt Pods, unless it has its default. */
export function isIntact(existing: KubeObject, wanted: KubeObject): boolean {
  const effective = ({ metadata, spec }: KubeObject): unknown =>
    JSON.parse(JSON.stringify([metadata.labels?.[FENCE_LABEL], spec]), (key, value: unknown) =>
      ['scope"*"', 'matchPolicy"Equivalent"', 'objectSelector{}'].includes(key + JSON.stringify(value))
        ? undefined
        : value,
    );
  return isDeepStrictEqual(
    [placementIn(existing), effective(existing)],
    [placementIn(wanted), effective(wanted)],
  );
}

function publicPart(placement: Placement): Placement {
  const { departure } = placement;
  return departure?.transforms === undefined
    ? placement
    : { ...placement, departure: { ...departure, transforms: departure.transforms.map(withheld) } };
}

/** The fence denies a PodTemplate with its own name with this message, which reveals the enforced epoch. */
export const epochMessage = (epoch: number): string => `epoch ${epoch} is in force`;

const metadataOf = (scenario: ScenarioName) => ({
  name: fenceName(scenario),
  labels: { [FENCE_LABEL]: scenarioLabel(scenario) },
});

export const creating = (group: string, ...resources: string[]) => ({
  apiGroups: [group],
  apiVersions: ['v1'],
  resources,
  operations: ['CREATE'],
});

export const matching = (namespaces: readonly string[], resourceRules: readonly object[]) => ({
  namespaceSelector: {
    matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: namespaces }],
  },
  resourceRules,
});

export function fencePolicy(scenario: ScenarioName, placement: Placement, side: FencedSide): KubeObject {
  const isClosed = !isOpenIn(placement, side.region);
  const { spared: controllers = [] } = side;
  const spared =
    controllers.length === 0 ? '' : ` || ${IS_OWN.replaceAll('variables.members', 'variables.spared')}`;
  const closed = {
    expression: `object.kind == 'PodTemplate' || request.dryRun || ${IS_EXEMPT} || ${placement.state === 'Moving' ? 'false' : IS_DEPLOYED} || !(${side.members === undefined ? 'true' : IS_OWN})${spared}${clusterExemption(side)}`,
    message: `fenced by Antipode: DRScenario ${scenario.namespace}/${scenario.name} runs in ${placement.active.region}`,
    reason: 'Forbidden',
  };
  return {
    apiVersion: POLICY_API_VERSION,
    kind: 'ValidatingAdmissionPolicy',
    metadata: {
      ...metadataOf(scenario),
      annotations: { [PLACEMENT_ANNOTATION]: JSON.stringify(publicPart(placement)) },
    },
    spec: {
      failurePolicy: 'Fail',
      matchConstraints: matching(side.namespaces, [
        creating('', 'podtemplates'),
        ...(isClosed ? [creating('', 'pods', 'persistentvolumeclaims'), creating('batch', 'jobs')] : []),
      ]),
      variables: [
        { name: 'members', expression: JSON.stringify(side.members ?? []) },
        ...(spared === '' ? [] : [{ name: 'spared', expression: JSON.stringify(controllers) }]),
        LABELS,
      ],
      validations: [
        { expression: `${NAME} != '${fenceName(scenario)}'`, message: epochMessage(placement.epoch) },
        ...(isClosed ? [closed] : []),
      ],
    },
  };
}

/** Denies the Pods and new workloads of these owners. By UID, so that a later resource with the same name starts. */
export function strayHold(scenario: ScenarioName, { namespaces }: Side, uids: string[]): KubeObject[] {
  const metadata = { ...metadataOf(scenario), name: strayHoldName(scenario) };
  const message = `held by Antipode: its workload was not in the recovery point. To start it, run: ${removalCommand(scenario, strayHoldName)}`;
  const expression = `request.dryRun || ${IS_EXEMPT} || !${OWNERS}.exists(o, o.uid in variables.held)`;
  const spec = {
    failurePolicy: 'Fail',
    matchConstraints: matching(namespaces, [
      creating('', 'pods'),
      creating('batch', 'jobs', 'cronjobs'),
      creating('apps', 'deployments', 'replicasets', 'statefulsets', 'daemonsets'),
      creating('kubevirt.io', 'virtualmachineinstances'),
      { ...creating('argoproj.io', 'workflows'), apiVersions: ['*'] },
    ]),
    variables: [{ name: 'held', expression: JSON.stringify(uids) }, LABELS],
    validations: [{ expression, message, reason: 'Forbidden' }],
  };
  const policy = { apiVersion: POLICY_API_VERSION, kind: 'ValidatingAdmissionPolicy', metadata, spec };
  return [policy, bindingOf(metadata)];
}

/** The cluster's own Pods start even if they have a member's name. */
function clusterExemption({ namespaces, members }: Side): string {
  const system = namespaces.filter(isSystemNamespace);
  return system.length === 0
    ? ''
    : ` || request.namespace in ${JSON.stringify(system)} && (${members === undefined ? 'true' : IS_CLUSTER_PLUGIN})`;
}

/** Enforces the policy with this name and these labels. */
export const bindingOf = (metadata: KubeObject['metadata']): KubeObject => ({
  apiVersion: POLICY_API_VERSION,
  kind: 'ValidatingAdmissionPolicyBinding',
  metadata,
  spec: { policyName: metadata.name, validationActions: ['Deny'] },
});

export const fenceBinding = (scenario: ScenarioName): KubeObject => bindingOf(metadataOf(scenario));

const LABELS = { name: 'labels', expression: 'object.metadata.?labels.orValue({})' };
const NAME = 'object.metadata.name';
const OWNERS = 'object.metadata.?ownerReferences.orValue([])';
const isMember = (kind: string, name: string): string =>
  `${kind} + '/' + request.namespace + '/' + ${name} in variables.members`;

/** An operator may copy a restored resource's labels. At creation, the only field manager is the creator. */
const IS_RESTORED = `(!has(object.metadata.managedFields) || object.metadata.managedFields.exists(m, m.manager.matches('${OWN_MANAGERS}')))`;

/** Exempts data movers, replicas, PVCs that are restored with their data, and Jobs that are restored as finished. */
const IS_EXEMPT = [
  `variables.labels[?'${MOVER_LABEL.name}'].orValue('') == '${MOVER_LABEL.value}'`,
  `variables.labels[?'${FENCE_EXEMPT_LABEL}'].orValue('') == 'true' && !('${POOLER_LABEL}' in variables.labels)`,
  `object.kind == 'PersistentVolumeClaim' && ['${SCENARIO_LABEL}', 'velero.io/restore-name'].exists(l, l in variables.labels) && ${IS_RESTORED}`,
  `object.kind == 'Job' && '${SCENARIO_LABEL}' in variables.labels && ${IS_RESTORED}`,
].join(' || ');

/**
 * Between moves, deployers may create Jobs and PVCs. Otherwise every sync would fail and leave the release half
 * applied. Their Pods are still denied, and the next move replaces the PVCs and finishes or stops the Jobs.
 */
const IS_DEPLOYED = `object.kind != 'Pod' && !has(object.metadata.ownerReferences) && (${[
  "['kustomize.toolkit.fluxcd.io/name', 'helm.toolkit.fluxcd.io/name', 'argocd.argoproj.io/instance'].exists(l, l in variables.labels)",
  "['argocd.argoproj.io/tracking-id', 'meta.helm.sh/release-name'].exists(a, a in object.metadata.?annotations.orValue({}))",
].join(' || ')})`;

const IS_OWNED_BY_MEMBER = [
  isMember('o.kind', 'o.name'),
  `o.kind == '${SAME_NAME.made}' && ${isMember(`'${SAME_NAME.by}'`, 'o.name')}`,
  ...GENERATED.map(
    ({ made, by, suffix }) =>
      `o.kind == '${made}' && o.name.matches('${suffix}') && ${isMember(`'${by}'`, "o.name.substring(0, o.name.lastIndexOf('-'))")}`,
  ),
].join(' || ');

/** The CEL equivalent of `belongsTo` in src/domain/executions/fencing/pod-membership.ts. */
const IS_OWN = `${isMember('object.kind', NAME)} || ${OWNERS}.exists(o, ${IS_OWNED_BY_MEMBER})`;
