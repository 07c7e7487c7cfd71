/** Builds the Pod that asks the scheduler where an unschedulable Pod would fit without its volumes. Pure. */
import { arrayAt, type Fields, fieldsAt, pick } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { distinctName, PLACEHOLDER_LABEL, SCENARIO_LABEL } from '../../../api/ownership.ts';
import { PREFERRED, REQUIRED } from '../../objects/nodes.ts';
import { MOVER_NAME, MOVER_NAMESPACE } from '../../objects/own-names.ts';
import { OPT_OUT_ANNOTATIONS, OPT_OUT_LABELS } from '../mover/pod.ts';
import { SHARED_FIELDS } from './placeholder.ts';

export const PROBE_PREFIX = 'antipode-probe-';

export interface ProbeRequest {
  /** The first gives the probe its labels and constraints. The others must fit on the same node. */
  readonly pods: readonly [KubeObject, ...KubeObject[]];
  readonly owner: KubeObject;
  readonly excludedNodes: readonly string[];
  /** A node that reaches one of these saves a download. */
  readonly volumes: readonly KubeObject[];
}

/** No image has the command, so nothing of the application runs, even after the probe gets a node. */
const inert = (container: unknown, prefix = ''): Fields => ({
  ...pick(fieldsAt(container), ['image', 'securityContext', 'ports', 'restartPolicy']),
  name: `${prefix}${String(fieldsAt(container)?.['name'])}`.slice(0, 63),
  resources: pick(fieldsAt(container, 'resources'), ['requests', 'limits']),
  command: ['/antipode-probe'],
});

export function probePod({ pods, owner, excludedNodes, volumes }: ProbeRequest): KubeObject {
  const [pod, ...others] = pods;
  const { namespace = '', labels, uid = '' } = pod.metadata;
  const { name, uid: ownerUid = '' } = owner.metadata;
  const own = fieldsAt(pod, 'spec', 'affinity', 'nodeAffinity');
  const terms = arrayAt(own, REQUIRED, 'nodeSelectorTerms');
  const exclusions = excludedNodes.map((one) => ({ key: 'metadata.name', operator: 'NotIn', values: [one] }));
  const nodeSelectorTerms = (terms.length === 0 ? [{}] : terms).map((term) => ({
    ...fieldsAt(term),
    matchFields: [...arrayAt(term, 'matchFields'), ...exclusions],
  }));
  const besideVolumes = volumes
    .flatMap((volume) => arrayAt(volume, 'spec', 'nodeAffinity', 'required', 'nodeSelectorTerms'))
    .map((preference) => ({ weight: 100, preference }));
  // The terms name their namespace, so that they keep their meaning in another.
  const podTerms = (kind: string): Fields => ({
    ...fieldsAt(pod, 'spec', 'affinity', kind),
    [REQUIRED]: (kind === 'podAffinity' ? [pod] : pods)
      .flatMap((one) => arrayAt(one, 'spec', 'affinity', kind, REQUIRED))
      .map((term) => ({
        ...(fieldsAt(term, 'namespaceSelector') === undefined && { namespaces: [namespace] }),
        // The API server has merged matchLabelKeys into the selector, and rejects both together.
        ...pick(fieldsAt(term), ['labelSelector', 'topologyKey', 'namespaces', 'namespaceSelector']),
      })),
  });
  const spreadFields = ['maxSkew', 'topologyKey', 'whenUnsatisfiable', 'labelSelector', 'minDomains'];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace,
      name: distinctName(`${PROBE_PREFIX}${pod.metadata.name}`, [uid], 63),
      labels: { ...labels, ...OPT_OUT_LABELS, [PLACEHOLDER_LABEL]: 'probe' },
      annotations: OPT_OUT_ANNOTATIONS,
      // A Pod with a controller is neither captured nor adopted.
      ownerReferences: [{ apiVersion: 'v1', kind: owner.kind, name, uid: ownerUid, controller: true }],
    },
    spec: {
      ...pick(fieldsAt(pod, 'spec'), [...SHARED_FIELDS, 'hostNetwork', 'os', 'resources']),
      affinity: {
        nodeAffinity: {
          ...(terms.length + exclusions.length > 0 && { [REQUIRED]: { nodeSelectorTerms } }),
          [PREFERRED]: [...arrayAt(own, PREFERRED), ...besideVolumes],
        },
        podAffinity: podTerms('podAffinity'),
        podAntiAffinity: podTerms('podAntiAffinity'),
      },
      topologySpreadConstraints: arrayAt(pod, 'spec', 'topologySpreadConstraints').map((one) =>
        pick(fieldsAt(one), [...spreadFields, 'nodeAffinityPolicy', 'nodeTaintsPolicy']),
      ),
      restartPolicy: 'Never',
      activeDeadlineSeconds: 30,
      terminationGracePeriodSeconds: 0,
      automountServiceAccountToken: false,
      readinessGates: [{ conditionType: PLACEHOLDER_LABEL }],
      initContainers: arrayAt(pod, 'spec', 'initContainers').map((one) => inert(one)),
      containers: [
        ...arrayAt(pod, 'spec', 'containers').map((one) => inert(one)),
        ...others.flatMap((other, index) =>
          arrayAt(other, 'spec', 'containers').map((one) => inert(one, `pod${index}-`)),
        ),
      ],
    },
  };
}

/** Moves a probe to the movers' namespace. A team's image must never start there, because it would get their identity. */
export function besideMovers(probe: KubeObject, image: string, scenario: string): KubeObject {
  const { name, labels } = probe.metadata;
  const withImage = (list: string): readonly Fields[] =>
    arrayAt(probe, 'spec', list).map((container) => ({ ...fieldsAt(container), image }));
  return {
    ...probe,
    metadata: {
      namespace: MOVER_NAMESPACE,
      name,
      labels: { ...labels, [SCENARIO_LABEL]: scenario },
      annotations: OPT_OUT_ANNOTATIONS,
    },
    spec: {
      ...fieldsAt(probe, 'spec'),
      serviceAccountName: MOVER_NAME,
      imagePullSecrets: [],
      initContainers: withImage('initContainers'),
      containers: withImage('containers'),
    },
  };
}
