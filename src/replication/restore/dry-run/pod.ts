/**
 * Builds the Pods that an object's controller would create, for a dry run. Pod Security, LimitRanges, Pod quotas and
 * Pod webhooks check only Pods, so a dry run of the Deployment alone would miss them.
 */

import { arrayAt, fieldsAt, isFields, omit, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../../api/object.ts';
import { boundedName, LABEL_LIMIT } from '../../../api/ownership.ts';
import { memberVolumes } from '../../../domain/data/workloads/joint-start.ts';
import { PRIORITY, RUNTIME } from '../../../domain/executions/feasibility/feasibility-classes.ts';
import { isCustomResource } from '../../../domain/objects/kinds.ts';
import { labelsAt } from '../../../domain/objects/labels.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { PodGroup } from '../../../domain/objects/point-format/pod-record.ts';

type PodContent = Pick<PodGroup, 'namespace' | 'labels' | 'annotations' | 'spec'>;

/** The Pod of a built-in workload's template. The target adds its own defaults and sidecars to it. */
export function podOf(workload: KubeObject): KubeObject | undefined {
  const [template] = isCustomResource(workload) ? [] : podTemplatesOf(workload);
  const { namespace } = workload.metadata;
  if (template === undefined || workload.kind === 'Pod' || namespace === undefined) return undefined;
  const annotations = labelsAt(workload, ...template.path.split('.').slice(0, -1), 'metadata', 'annotations');
  const spec = { ...template.spec, ...memberVolumes(workload, template.spec, 0) };
  return podFor(workload, { namespace, labels: template.labels, annotations, spec });
}

/** Admission computes the omitted fields, and rejects a Pod that has other values. */
export const podFor = (
  owner: KubeObject,
  { namespace, labels, annotations = {}, spec }: PodContent,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: boundedName(`${owner.metadata.name}-rehearsal`, LABEL_LIMIT),
    namespace,
    labels,
    annotations,
  },
  spec: omit(spec, ['priority', 'preemptionPolicy', 'overhead']),
});

const REFERENCES = {
  priorityClassName: PRIORITY,
  runtimeClassName: RUNTIME,
  serviceAccountName: { group: '', kind: 'ServiceAccount' },
};

/**
 * Admission rejects a Pod whose class or ServiceAccount does not exist yet, so the Pod gets the default. classes.ts
 * reports classes that will really be missing, and the capture reports ServiceAccounts.
 * @param has whether an object exists in the target now
 */
export async function withoutMissing(
  pod: KubeObject,
  has: (ref: ObjectRef) => Promise<boolean>,
): Promise<KubeObject> {
  const missing = ['serviceAccount'];
  const { namespace = '' } = pod.metadata;
  for (const [field, type] of Object.entries(REFERENCES)) {
    const name = textAt(pod, 'spec', field);
    if (name && !(await has({ ...type, name, ...(type.group === '' && { namespace }) }))) missing.push(field);
  }
  return { ...pod, spec: omit(fieldsAt(pod, 'spec') ?? {}, missing) };
}

const POD_NEEDS = [
  'nodeName',
  'nodeSelector',
  'affinity',
  'tolerations',
  'overhead',
  'resources',
  'priorityClassName',
  'runtimeClassName',
];

/** Keeps what the capacity check and expected-changes.ts read of an admitted object, because it stays in memory. */
export function neededOf({ apiVersion, kind, metadata: { name }, spec }: KubeObject): KubeObject | undefined {
  const identity = { apiVersion, kind, metadata: { name } };
  if (kind === 'Service' || kind === 'PersistentVolumeClaim') return { ...identity, spec };
  if (kind !== 'Pod') return undefined;
  const [containers, initContainers] = ['containers', 'initContainers'].map((list) =>
    arrayAt(spec, list)
      .filter(isFields)
      .map((container) => pick(container, ['name', 'resources', 'restartPolicy', 'ports'])),
  );
  return { ...identity, spec: { ...pick(fieldsAt(spec), POD_NEEDS), containers, initContainers } };
}
