/**
 * An object as it is restored in a drill: beside what is at work, and without any way
 * to touch it. What could reach out, or would act for the application that runs, is
 * left out, and each time that is said: what a drill does without, it does not prove. Pure.
 */
import { arrayAt, type Fields, fieldsAt, isFields, textAt } from '../../api/fields.ts';
import { groupOf, type KubeObject } from '../../api/object.ts';
import { isCustom, kindOf } from '../graph/kinds.ts';
import { podTemplatesOf } from '../graph/pod-template.ts';
import { actingAnnotations, type Setting, withoutAddress } from '../reaching-out.ts';
import { withField } from '../standby/field.ts';

export type Isolated =
  | { readonly kind: 'isolated'; readonly object: KubeObject }
  /** `reason` is a sentence without its end. */
  | { readonly kind: 'left-out'; readonly reason: string };

const ANNOUNCES = 'it would announce names or addresses of the application that is at work';

/** Kinds of a namespace that have no place in a drill, and why. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  'Gateway.gateway.networking.k8s.io': ANNOUNCES,
  'GRPCRoute.gateway.networking.k8s.io': ANNOUNCES,
  'HTTPRoute.gateway.networking.k8s.io': ANNOUNCES,
  'Ingress.networking.k8s.io': ANNOUNCES,
  'NetworkPolicy.networking.k8s.io': 'policies add up, and those of the drill let nothing out',
  'TCPRoute.gateway.networking.k8s.io': ANNOUNCES,
  'TLSRoute.gateway.networking.k8s.io': ANNOUNCES,
  'UDPRoute.gateway.networking.k8s.io': ANNOUNCES,
};

/** Volumes of a Pod that hold nothing but its own. A claim is filled with a clone. */
const OWN_VOLUMES: ReadonlySet<string> = new Set([
  'configMap',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
]);

/** Drivers that make a volume for one Pod alone; others may mount a share that is at work. */
const OWN_DRIVERS: ReadonlySet<string | undefined> = new Set([
  'csi.cert-manager.io',
  'csi.spiffe.io',
  'secrets-store.csi.k8s.io',
]);

/** By these a Pod may act for the application at its cloud. */
const IDENTITIES: readonly string[] = [
  'azure.workload.identity/client-id',
  'eks.amazonaws.com/role-arn',
  'iam.gke.io/gcp-service-account',
];

/** @param allowed kinds of custom resources (`Cluster.postgresql.cnpg.io`) that may be restored in a drill */
export function isolated(object: KubeObject, allowed: ReadonlySet<string>): Isolated {
  const reason = reasonToLeaveOut(object, allowed);
  if (reason !== undefined) return { kind: 'left-out', reason };
  const settings = [...settingsFor(object), ...priorities(object), ...hostPorts(object)];
  return {
    kind: 'isolated',
    object: settings.reduce((current, { path, value }) => withField(current, path, value), object),
  };
}

function reasonToLeaveOut(object: KubeObject, allowed: ReadonlySet<string>): string | undefined {
  const kind = kindOf(object);
  const listed = LEFT_OUT[kind];
  if (listed !== undefined) return listed;
  if (isCustom(groupOf(object.apiVersion)) && !allowed.has(kind))
    return 'its controller may act outside of the drill, on the same bucket or database';
  for (const { spec } of podTemplatesOf(object)) {
    if (spec['hostNetwork'] === true)
      return 'its Pods use the network of their node, which no policy isolates';
    const foreign = arrayAt(spec, 'volumes').flatMap(foreignVolume);
    if (foreign.length > 0) return `its Pods write to what is no clone: ${foreign.join(', ')}`;
  }
  return undefined;
}

function foreignVolume(volume: unknown): readonly string[] {
  if (!isFields(volume)) return [];
  const sources = Object.keys(volume).filter((name) => name !== 'name');
  const isOwn = (source: string): boolean =>
    OWN_VOLUMES.has(source) || (source === 'csi' && OWN_DRIVERS.has(textAt(volume, source, 'driver')));
  const foreign = sources.find((source) => !isOwn(source));
  return foreign === undefined ? [] : [`${textAt(volume, 'name') ?? ''} (${foreign})`];
}

function settingsFor(object: KubeObject): readonly Setting[] {
  const kind = kindOf(object);
  return [
    ...(kind === 'Service' ? withinCluster(object) : []),
    ...(kind === 'CronJob.batch' ? [{ path: ['spec', 'suspend'], value: true }] : []),
    ...(kind === 'PersistentVolumeClaim'
      ? [{ path: ['spec', 'volumeName'] }, { path: ['spec', 'selector'] }]
      : []),
    ...actingAnnotations(object),
    ...IDENTITIES.map((name) => ({ path: ['metadata', 'annotations', name] })),
    // Whoever takes them off looks after the application that is at work: the drill could not be removed.
    { path: ['metadata', 'finalizers'] },
  ].filter(({ path, value }) => value !== undefined || has(object, path));
}

/** A node port belongs to the application that is at work. */
function withinCluster(object: KubeObject): readonly Setting[] {
  if (textAt(object, 'spec', 'type') !== 'NodePort') return withoutAddress(object);
  const ports = arrayAt(object, 'spec', 'ports').map((port) =>
    isFields(port) ? without(port, 'nodePort') : port,
  );
  return [
    { path: ['spec', 'type'], value: 'ClusterIP' },
    { path: ['spec', 'ports'], value: ports },
    { path: ['spec', 'externalTrafficPolicy'] },
    { path: ['spec', 'externalIPs'] },
  ];
}

/** What is at work is not to make room for a drill. */
const priorities = (object: KubeObject): readonly Setting[] =>
  podTemplatesOf(object).flatMap(({ spec, path }) =>
    ['priorityClassName', 'priority', 'preemptionPolicy']
      .filter((name) => name in spec)
      .map((name) => ({ path: [...path.split('.'), name] })),
  );

function hostPorts(object: KubeObject): readonly Setting[] {
  return podTemplatesOf(object).flatMap(({ spec, path }) =>
    ['containers', 'initContainers'].flatMap((field) => {
      const containers = arrayAt(spec, field);
      const freed = containers.map(withoutHostPorts);
      const isSame = freed.every((container, index) => container === containers[index]);
      return isSame ? [] : [{ path: [...path.split('.'), field], value: freed }];
    }),
  );
}

function withoutHostPorts(container: unknown): unknown {
  const ports = arrayAt(container, 'ports');
  if (!isFields(container) || !ports.some((port) => isFields(port) && 'hostPort' in port)) return container;
  return { ...container, ports: ports.map((port) => (isFields(port) ? without(port, 'hostPort') : port)) };
}

const without = (fields: Fields, name: string): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => key !== name));

const has = (object: KubeObject, path: Setting['path']): boolean => {
  const parent = fieldsAt(object, ...path.slice(0, -1));
  return parent !== undefined && String(path.at(-1)) in parent;
};
