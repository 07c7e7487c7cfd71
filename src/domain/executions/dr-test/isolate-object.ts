/**
 * Transforms an object for a DR test so that it cannot affect production. Objects that could act outside the test,
 * or on behalf of the live application, are omitted with a reason, because the test does not cover them. Pure.
 */
import { arrayAt, at, type Fields, fieldsAt, isFields, numberAt, omit, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { withField } from '../../data/standby/inert.ts';
import { IDENTITY_ANNOTATIONS } from '../../objects/cloud-identity.ts';
import {
  type Setting,
  sideEffectAnnotations,
  withoutExternalAddress,
} from '../../objects/external-effects.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { DATA_VOLUME, VM } from '../../objects/kubevirt/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { untracked } from './test-metadata.ts';

const TEMPLATE = ['spec', 'template', 'spec'] as const;
const INTERFACES = [...TEMPLATE, 'domain', 'devices', 'interfaces'] as const;

/** A test that may restore VMs may restore these too. */
const VM_PARTS: readonly string[] = [
  DATA_VOLUME,
  'VirtualMachineInstancetype.instancetype.kubevirt.io',
  'VirtualMachinePreference.instancetype.kubevirt.io',
];

/** The volume types that come from an image, the VM's spec or its own namespace. */
const OWN_VM_VOLUMES: readonly string[] = [
  'cloudInitConfigDrive',
  'cloudInitNoCloud',
  'containerDisk',
  'dataVolume',
  'downwardMetrics',
  'emptyDisk',
  'memoryDump',
  'serviceAccount',
  'sysprep',
];

/**
 * What a VirtualMachine may keep in a DR test.
 * Removes the Multus networks, which a NetworkPolicy cannot isolate. Also removes the MAC addresses, because
 * KubeMacPool would refuse them to the VM of a real failover.
 */
function podNetworkOnly(vm: KubeObject): readonly Setting[] {
  const networks = arrayAt(vm, ...TEMPLATE, 'networks').filter((network) => at(network, 'pod') !== undefined);
  const interfaces = arrayAt(vm, ...INTERFACES)
    .filter(isFields)
    .filter(({ name }) => networks.some((network) => textAt(network, 'name') === name))
    .map(({ macAddress: _mac, ...rest }) => rest);
  return [
    { path: [...TEMPLATE, 'networks'], value: networks },
    { path: INTERFACES, value: interfaces },
  ];
}

export type Isolated =
  | { readonly kind: 'isolated'; readonly object: KubeObject }
  /** `reason` is a clause without final punctuation. */
  | { readonly kind: 'left-out'; readonly reason: string };

const GRACE = 'terminationGracePeriodSeconds';
const PUBLISHES_ADDRESSES = 'it would publish the hostnames or addresses of the production application';

/** The namespaced kinds that a DR test omits, with the reason. */
const OMITTED_KINDS: Readonly<Record<string, string>> = {
  'Gateway.gateway.networking.k8s.io': PUBLISHES_ADDRESSES,
  'GRPCRoute.gateway.networking.k8s.io': PUBLISHES_ADDRESSES,
  'HTTPRoute.gateway.networking.k8s.io': PUBLISHES_ADDRESSES,
  'Ingress.networking.k8s.io': PUBLISHES_ADDRESSES,
  'NetworkPolicy.networking.k8s.io':
    "NetworkPolicies are additive, so it could weaken the DR test's isolation",
  'TCPRoute.gateway.networking.k8s.io': PUBLISHES_ADDRESSES,
  'TLSRoute.gateway.networking.k8s.io': PUBLISHES_ADDRESSES,
  'UDPRoute.gateway.networking.k8s.io': PUBLISHES_ADDRESSES,
};

/** The volume types that cannot reach production data. A PVC is filled from a clone. */
const OWN_VOLUMES: ReadonlySet<string> = new Set([
  'configMap',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
  ...OWN_VM_VOLUMES,
]);

/** CSI drivers that create a private volume per Pod. Other drivers might mount a production share. */
const OWN_DRIVERS: ReadonlySet<string | undefined> = new Set([
  'csi.cert-manager.io',
  'csi.spiffe.io',
  'secrets-store.csi.k8s.io',
]);

/** @param allowed the custom resource kinds (`Cluster.postgresql.cnpg.io`) that a DR test may restore */
export function isolated(object: KubeObject, allowed: ReadonlySet<string>): Isolated {
  const reason = reasonToOmit(object, allowed);
  if (reason !== undefined) return { kind: 'left-out', reason };
  const settings = [...settingsFor(object), ...podSettings(object), ...hostPorts(object)];
  const changed = settings.reduce((current, { path, value }) => withField(current, path, value), object);
  return { kind: 'isolated', object: untracked(changed) };
}

function reasonToOmit(object: KubeObject, allowed: ReadonlySet<string>): string | undefined {
  const kind = kindOf(object);
  const listed = OMITTED_KINDS[kind];
  if (listed !== undefined) return listed;
  const isAllowed = allowed.has(kind) || (allowed.has(VM) && VM_PARTS.includes(kind));
  if (isCustomResource(object) && !isAllowed)
    return 'its controller might act outside the DR test, on the same bucket or database as production';
  for (const { spec } of podTemplatesOf(object)) {
    if (spec['hostNetwork'] === true)
      return 'its Pods use the host network, which a NetworkPolicy cannot isolate';
    if (arrayAt(spec, 'domain', 'devices', 'hostDevices').length > 0)
      return 'it uses host devices, which may be production disks or networks';
    if (kind !== VM && arrayAt(spec, 'networks').some((network) => fieldsAt(network, 'multus') !== undefined))
      return 'it would join a Multus network with the MAC address of the production VM, which a NetworkPolicy cannot isolate';
    const foreign = arrayAt(spec, 'volumes').flatMap(foreignVolume);
    if (foreign.length > 0) return `its Pods mount volumes that are not cloned: ${foreign.join(', ')}`;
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
    // A failover needs a chosen cluster IP for the production application.
    ...(kind === 'Service' && textAt(object, 'spec', 'clusterIP') !== 'None'
      ? [{ path: ['spec', 'clusterIP'] }, { path: ['spec', 'clusterIPs'] }]
      : []),
    ...(kind === VM ? podNetworkOnly(object) : []),
    ...(kind === 'CronJob.batch' ? [{ path: ['spec', 'suspend'], value: true }] : []),
    ...(kind === 'PersistentVolumeClaim'
      ? [{ path: ['spec', 'volumeName'] }, { path: ['spec', 'selector'] }]
      : []),
    ...sideEffectAnnotations(object),
    // These annotations let a Pod assume the application's cloud identity.
    ...Object.values(IDENTITY_ANNOTATIONS).map((name) => ({ path: ['metadata', 'annotations', name] })),
    // The controller that removes them manages only production, so they would block the cleanup.
    { path: ['metadata', 'finalizers'] },
  ].filter(({ path, value }) => value !== undefined || has(object, path));
}

/** Makes a Service cluster-internal. Its node ports belong to the production application. */
function withinCluster(object: KubeObject): readonly Setting[] {
  if (textAt(object, 'spec', 'type') !== 'NodePort') return withoutExternalAddress(object);
  const ports = arrayAt(object, 'spec', 'ports').map((port) =>
    isFields(port) ? omit(port, ['nodePort']) : port,
  );
  return [
    { path: ['spec', 'type'], value: 'ClusterIP' },
    { path: ['spec', 'ports'], value: ports },
    { path: ['spec', 'externalTrafficPolicy'] },
    { path: ['spec', 'externalIPs'] },
  ];
}

/** A DR test never preempts production Pods. Its data is discarded, so it does not wait for stop hooks either. */
const podSettings = (object: KubeObject): readonly Setting[] =>
  podTemplatesOf(object).flatMap(({ spec, path }) =>
    ['priorityClassName', 'priority', 'preemptionPolicy', GRACE]
      .filter((name) => name in spec)
      .map((name) => ({
        path: [...path.split('.'), name],
        ...(name === GRACE && { value: shortestGrace(spec) }),
      })),
  );

/** The API server rejects a grace period that is shorter than a stop hook's sleep. */
function shortestGrace(spec: Fields): number {
  const containers = [...arrayAt(spec, 'containers'), ...arrayAt(spec, 'initContainers')];
  return Math.max(
    1,
    ...containers.map((one) => numberAt(one, 'lifecycle', 'preStop', 'sleep', 'seconds') ?? 0),
  );
}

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
  return { ...container, ports: ports.map((port) => (isFields(port) ? omit(port, ['hostPort']) : port)) };
}

const has = (object: KubeObject, path: Setting['path']): boolean =>
  String(path.at(-1)) in (fieldsAt(object, ...path.slice(0, -1)) ?? {});
