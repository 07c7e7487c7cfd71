/**
 * A gate as Kubernetes has it: a ValidatingAdmissionPolicy and its binding. While it is closed, the API
 * server itself refuses the scenario's Pods, Jobs and claims, whoever scales up. It carries the
 * placement by which it was written, for an operator that has lost its own. Pure.
 */
import { parseJson } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { GATE_LABEL, SCENARIO_LABEL, scenarioLabel } from '../api/ownership.ts';
import { type Placement, placement as placementSchema, type Side } from '../api/v1alpha1/placement.ts';
import { isOpenIn } from '../domain/fencing/epochs.ts';
import { GENERATED, MOVER_LABEL } from '../domain/fencing/side.ts';
import type { ScenarioName } from '../replication/scenario.ts';

const PLACEMENT_ANNOTATION = 'antipode.dev/placement';
const API_VERSION = 'admissionregistration.k8s.io/v1';

export const gateName = (scenario: ScenarioName): string => `antipode-gate.${scenarioLabel(scenario)}`;

/** What opens it without Antipode. */
export const removalCommand = (scenario: ScenarioName): string =>
  `kubectl delete validatingadmissionpolicy,validatingadmissionpolicybinding ${gateName(scenario)}`;

export const placementIn = ({ metadata }: KubeObject): Placement | undefined =>
  placementSchema.safeParse(parseJson(metadata.annotations?.[PLACEMENT_ANNOTATION] ?? '')).data;

/** With this a gate refuses a PodTemplate of its own name: so it can be asked which epoch is in force. */
export const epochAnswer = (epoch: number): string => `epoch ${epoch} is in force`;

const metadataOf = (scenario: ScenarioName) => ({
  name: gateName(scenario),
  labels: { [GATE_LABEL]: scenarioLabel(scenario) },
});

const creating = (group: string, ...resources: string[]) => ({
  apiGroups: [group],
  apiVersions: ['v1'],
  resources,
  operations: ['CREATE'],
});

export function gatePolicy(scenario: ScenarioName, placement: Placement, side: Side): KubeObject {
  const isClosed = !isOpenIn(placement, side.region);
  const closed = {
    expression: `object.kind == 'PodTemplate' || request.dryRun || ${IS_LET_IN} || !(${side.members === undefined ? 'true' : IS_OWN})`,
    message: `closed by Antipode: DRScenario ${scenario.namespace}/${scenario.name} runs in ${placement.active.region}`,
    reason: 'Forbidden',
  };
  return {
    apiVersion: API_VERSION,
    kind: 'ValidatingAdmissionPolicy',
    metadata: { ...metadataOf(scenario), annotations: { [PLACEMENT_ANNOTATION]: JSON.stringify(placement) } },
    spec: {
      failurePolicy: 'Fail',
      matchConstraints: {
        namespaceSelector: {
          matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: side.namespaces }],
        },
        resourceRules: [
          creating('', 'podtemplates'),
          ...(isClosed ? [creating('', 'pods', 'persistentvolumeclaims'), creating('batch', 'jobs')] : []),
        ],
      },
      variables: [
        { name: 'members', expression: JSON.stringify(side.members ?? []) },
        { name: 'labels', expression: 'object.metadata.?labels.orValue({})' },
      ],
      validations: [
        { expression: `${NAME} != '${gateName(scenario)}'`, message: epochAnswer(placement.epoch) },
        ...(isClosed ? [closed] : []),
      ],
    },
  };
}

export const gateBinding = (scenario: ScenarioName): KubeObject => ({
  apiVersion: API_VERSION,
  kind: 'ValidatingAdmissionPolicyBinding',
  metadata: metadataOf(scenario),
  spec: { policyName: gateName(scenario), validationActions: ['Deny'] },
});

const NAME = 'object.metadata.name';
const isMember = (kind: string, name: string): string =>
  `${kind} + '/' + request.namespace + '/' + ${name} in variables.members`;

/** What copies data, and claims that are restored with theirs. */
const IS_LET_IN = [
  `variables.labels[?'${MOVER_LABEL.name}'].orValue('') == '${MOVER_LABEL.value}'`,
  `object.kind == 'PersistentVolumeClaim' && ['${SCENARIO_LABEL}', 'velero.io/restore-name'].exists(l, l in variables.labels)`,
].join(' || ');

const IS_OF_MEMBER = [
  isMember('o.kind', 'o.name'),
  ...GENERATED.map(
    ({ made, by, suffix }) =>
      `o.kind == '${made}' && o.name.matches('${suffix}') && ${isMember(`'${by}'`, "o.name.substring(0, o.name.lastIndexOf('-'))")}`,
  ),
].join(' || ');

/** As belongsTo of domain/placement/side.ts. */
const IS_OWN = `${isMember('object.kind', NAME)} || object.metadata.?ownerReferences.orValue([]).exists(o, ${IS_OF_MEMBER})`;
