/** The admission plugins that complete a Pod: ServiceAccount, Priority and DefaultTolerationSeconds. */
import { at, type Fields } from '../json.ts';
import { type ContainerSpec, namespaceOf, type Pod } from '../objects.ts';
import { forbidden } from './refusals.ts';
import type { Storage } from './storage.ts';

const TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const TOKEN_SOURCES = [
  { serviceAccountToken: { expirationSeconds: 3607, path: 'token' } },
  { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  {
    downwardAPI: {
      items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
    },
  },
];
const TOLERATIONS = ['not-ready', 'unreachable'].map((state) => ({
  key: `node.kubernetes.io/${state}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 300,
}));
const GATED = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'SchedulingGated',
  message: 'Scheduling is blocked due to non-empty scheduling gates',
};

/** @returns a merge patch. @throws Refusal */
export function podFields(pod: Pod, storage: Storage): Fields {
  const { serviceAccountName = 'default', priorityClassName, schedulingGates, tolerations = [] } = pod.spec;
  const refuse = (why: string) => forbidden('pods', pod.metadata.name, why);
  const account = storage.get('ServiceAccount', namespaceOf(pod), serviceAccountName);
  if (account === undefined)
    throw refuse(
      `error looking up service account ${namespaceOf(pod)}/${serviceAccountName}: serviceaccount "${serviceAccountName}" not found`,
    );
  const priority = priorityClassName ? storage.get('PriorityClass', '', priorityClassName)?.['value'] : 0;
  if (priority === undefined) throw refuse(`no PriorityClass with name ${priorityClassName} was found`);
  const hasToken =
    (at(pod.spec, 'automountServiceAccountToken') ?? account['automountServiceAccountToken']) !== false;
  return {
    spec: {
      serviceAccountName,
      serviceAccount: serviceAccountName,
      priority,
      preemptionPolicy: 'PreemptLowerPriority',
      tolerations: [
        ...tolerations,
        ...TOLERATIONS.filter(({ key }) => !tolerations.some((own) => own.key === key)),
      ],
      ...(hasToken && tokenFields(pod)),
    },
    status: { conditions: schedulingGates && [GATED] },
  };
}

function tokenFields({ metadata, spec: { containers, initContainers, volumes = [] } }: Pod): Fields {
  const existing = volumes.find((volume) => volume.name.startsWith('kube-api-access-'));
  const name = existing?.name ?? `kube-api-access-${metadata.uid.slice(0, 5)}`;
  const mount = (container: ContainerSpec): ContainerSpec => {
    const { volumeMounts = [] } = container;
    if (volumeMounts.some(({ mountPath }) => mountPath === TOKEN_PATH)) return container;
    return { ...container, volumeMounts: [...volumeMounts, { name, readOnly: true, mountPath: TOKEN_PATH }] };
  };
  return {
    containers: containers.map(mount),
    initContainers: initContainers?.map(mount),
    volumes: existing
      ? volumes
      : [...volumes, { name, projected: { sources: TOKEN_SOURCES, defaultMode: 0o644 } }],
  };
}
