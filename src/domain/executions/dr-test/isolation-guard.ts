/**
 * Adds a first init container to the Pods of a DR test, which waits until the Pod is isolated. Many network plugins
 * enforce a policy only shortly after a Pod has started, and keep the connections made until then. Pure.
 */
import { arrayAt, type Fields, fieldsAt, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity } from '../../base/quantity.ts';
import { withField } from '../../data/standby/inert.ts';
import { kindOf } from '../../objects/kinds.ts';
import { HELPER_NAME } from '../../objects/own-names.ts';
import {
  type PodTemplate,
  podTemplatesOf,
  serviceAccountOf,
  WORKLOAD_KINDS,
} from '../../objects/pod-template.ts';
import type { DrTest } from '../../records/scenario/test-namespace.ts';
import { RESTRICTED_CONTAINER } from './isolation-helper.ts';
import { isolationCommand } from './isolation-probe.ts';
import { HELPER_ADDRESS } from './program-contract.ts';

type Guard = NonNullable<DrTest['guard']>;

/** Node.js does not start reliably with less. */
const MIN_MEMORY_LIMIT = '64Mi';

/** Only built-in workloads are guarded, because a custom resource's template may not allow init containers. */
export const canGuard = (object: KubeObject): boolean =>
  WORKLOAD_KINDS.includes(kindOf(object)) && !podTemplatesOf(object).some(isWindows);

const isWindows = ({ spec }: PodTemplate): boolean =>
  (textAt(spec, 'os', 'name') ?? textAt(spec, 'nodeSelector', 'kubernetes.io/os')) === 'windows';

/**
 * @param serviceAccount finds a ServiceAccount in the object's namespace
 * @param withoutIsolation if true, the Pod only gets the pull Secret, which the init container for its names needs
 */
export function guarded(
  object: KubeObject,
  guard: Guard,
  serviceAccount: (name: string) => KubeObject | undefined,
  withoutIsolation = false,
): KubeObject {
  const [template] = podTemplatesOf(object);
  if (template === undefined || !canGuard(object)) return object;
  const { spec } = template;
  const path = template.path.split('.');
  const initContainers = [guardContainer(guard, spec), ...arrayAt(spec, 'initContainers')];
  const result = withoutIsolation ? object : withField(object, [...path, 'initContainers'], initContainers);
  if (guard.pullSecret === undefined) return result;
  // Kubernetes adds the ServiceAccount's pull Secrets only to a Pod that lists none.
  const own = arrayAt(spec, 'imagePullSecrets');
  const secrets =
    own.length > 0 ? own : arrayAt(serviceAccount(serviceAccountOf(template)), 'imagePullSecrets');
  return withField(result, [...path, 'imagePullSecrets'], [...secrets, { name: HELPER_NAME }]);
}

export const fromHelperConfig = (key: string): Fields => ({
  name: key,
  valueFrom: { configMapKeyRef: { name: HELPER_NAME, key } },
});

const guardContainer = ({ image }: Guard, spec: Fields): Fields => ({
  ...toolContainer(image, spec),
  name: HELPER_NAME,
  command: isolationCommand({ leakSeconds: 120, cutOffSeconds: 120 }),
  env: [fromHelperConfig(HELPER_ADDRESS)],
});

/** It takes the user and resources of the first container, which the namespace's policies and quotas accept. */
export function toolContainer(image: string, spec: Fields): Fields {
  const [first] = arrayAt(spec, 'containers');
  const identity = ['runAsUser', 'runAsGroup', 'runAsNonRoot', 'seccompProfile'];
  const [requests, limits] = ['requests', 'limits'].map((field) =>
    pick(fieldsAt(first, 'resources', field), ['cpu', 'memory', 'ephemeral-storage']),
  );
  const isTooSmall = (parseQuantity(limits?.['memory']) ?? Infinity) < (parseQuantity(MIN_MEMORY_LIMIT) ?? 0);
  return {
    image,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: { requests, limits: { ...limits, ...(isTooSmall && { memory: MIN_MEMORY_LIMIT }) } },
    securityContext: { ...pick(fieldsAt(first, 'securityContext'), identity), ...RESTRICTED_CONTAINER },
  };
}
