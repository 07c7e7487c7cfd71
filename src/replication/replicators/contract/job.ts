/** Runs each request of the replicator contract as a Job, which answers in its termination message. */
import { arrayAt, fieldsAt, isFields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { REQUEST_VARIABLE } from '../../../api/replicator-contract.ts';
import { FENCE_EXEMPT_LABEL, REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import {
  formatDuration,
  fromRfc3339,
  type Instant,
  instant,
  laterBy,
  minutes,
  toRfc3339,
  toSeconds,
} from '../../../domain/base/time.ts';
import { isFinished } from '../../../domain/graph/selection/omitted-objects.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { namespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import { createIfAbsent, removeExactly } from '../../../system/kube/requests.ts';
import { JOBS, POD_TEMPLATES, PODS } from '../../../system/kube/resource-types.ts';
import { clusterOf, type ReplicatorDeps, type Subject } from '../replicator.ts';
import type { Call, Transport } from './replicator.ts';

const TIMEOUT = minutes(2);
const ASKED_ANNOTATION = 'antipode.dev/asked-at';

export function jobTransport(template: string, { scenario, spec }: Subject, deps: ReplicatorDeps): Transport {
  const inSource = namespacedName(template, spec);
  return {
    interval: minutes(1),
    send: async (call, signal) => {
      const target = call.verb === 'demote' ? call.from : call.to;
      const isInSource = target === spec.source.region;
      const region = clusterOf(target, scenario, deps);
      const namespace = isInSource ? inSource.namespace : namespaceMapper(spec)(inSource.namespace);
      const described = `Job ${namespace}/${call.id} in ${region.name}`;
      const job = await region.get(JOBS, { namespace, name: call.id }, signal);
      if (job === undefined) {
        const found = await region.get(POD_TEMPLATES, { namespace, name: inSource.name }, signal);
        // The label is the consent of the namespace's owner.
        if (found?.metadata.labels?.[REPLICATOR_LABEL] !== call.subject) {
          const message = `${region.name} has no PodTemplate ${namespace}/${inSource.name} with the label ${REPLICATOR_LABEL}=${call.subject}: create it in both regions`;
          return { kind: 'error', message };
        }
        await createIfAbsent(jobFor(call, found, deps.clock.now()), region, signal);
      }
      if (job === undefined || !isFinished(job))
        return { kind: 'pending', message: `waiting for ${described}` };
      const labelSelector = `batch.kubernetes.io/controller-uid=${job.metadata.uid}`;
      const [pod] = (await region.list(PODS, { namespace, labelSelector }, signal)).items;
      const [main] = arrayAt(pod, 'spec', 'containers');
      const container = arrayAt(pod, 'status', 'containerStatuses').find(
        (status) => textAt(status, 'name') === textAt(main, 'name'),
      );
      const body = textAt(container, 'state', 'terminated', 'message');
      await removeExactly(region, JOBS, job, signal);
      const askedAt = fromRfc3339(job.metadata.annotations?.[ASKED_ANNOTATION] ?? '') ?? instant(0);
      if (body !== undefined) return { kind: 'answered', body, askedAt };
      return {
        kind: 'error',
        message: `the ${call.verb} Job in ${region.name} wrote no termination message within ${formatDuration(TIMEOUT)}`,
      };
    },
  };
}

function jobFor(call: Call, template: KubeObject, now: Instant): KubeObject {
  const labels = { [REPLICATOR_LABEL]: call.subject, [FENCE_EXEMPT_LABEL]: 'true' };
  const request = {
    name: REQUEST_VARIABLE,
    value: JSON.stringify({ ...call, deadline: toRfc3339(laterBy(now, TIMEOUT)) }).replaceAll('$', '$$$$'),
  };
  const metadata = fieldsAt(template, 'template', 'metadata');
  const containers = arrayAt(template, 'template', 'spec', 'containers')
    .filter(isFields)
    .map((container) => ({ ...container, env: [...arrayAt(container, 'env'), request] }));
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      namespace: template.metadata.namespace ?? '',
      name: call.id,
      labels,
      annotations: { [ASKED_ANNOTATION]: toRfc3339(now) },
    },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: toSeconds(TIMEOUT),
      ttlSecondsAfterFinished: toSeconds(TIMEOUT),
      template: {
        metadata: { ...metadata, labels: { ...fieldsAt(metadata, 'labels'), ...labels } },
        spec: { ...fieldsAt(template, 'template', 'spec'), restartPolicy: 'Never', containers },
      },
    },
  };
}
