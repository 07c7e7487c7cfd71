/** The fields that the API server and its built-in admission plugins assign. No field manager owns them. */
import type { Dice } from '../../kernel/random.ts';
import { type Fields, mergePatch } from '../json.ts';
import { type ApiObject, is, type Job, keyOf, type Service } from '../objects.ts';
import { podFields } from './pod-admission.ts';
import { invalid } from './refusals.ts';
import type { ResourceType } from './resource-types.ts';
import type { Storage } from './storage.ts';

export const CLAIM_PROTECTION = 'kubernetes.io/pvc-protection';
export const VOLUME_PROTECTION = 'kubernetes.io/pv-protection';
export const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';

const INITIAL_STATUS: Readonly<Record<string, Fields>> = {
  Ingress: { loadBalancer: {} },
  Namespace: { phase: 'Active' },
  PersistentVolume: { phase: 'Pending' },
  PersistentVolumeClaim: { phase: 'Pending' },
  Pod: { phase: 'Pending' },
  ReplicaSet: { replicas: 0 },
  Service: { loadBalancer: {} },
  StatefulSet: { replicas: 0, availableReplicas: 0 },
};

export const defaultClassIn = (classes: readonly ApiObject[]): string | undefined =>
  classes.findLast(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS] === 'true')?.metadata.name;

/** @throws Refusal */
export function initialise(given: ApiObject, type: ResourceType, storage: Storage): ApiObject {
  const object =
    type.hasStatus && !type.isCustom
      ? { ...given, status: given.status ?? INITIAL_STATUS[type.kind] ?? {} }
      : given;
  return mergePatch(object, initialFields(object, storage));
}

function initialFields(object: ApiObject, storage: Storage): Fields {
  const protectedBy = (finalizer: string) => ({
    finalizers: [...new Set(object.metadata.finalizers).add(finalizer)],
  });
  if (object.kind === 'Namespace') return { spec: { finalizers: ['kubernetes'] } };
  if (is('Pod', object)) return podFields(object, storage);
  if (is('Job', object)) return jobFields(object);
  if (is('PersistentVolume', object)) return { metadata: protectedBy(VOLUME_PROTECTION) };
  if (!is('PersistentVolumeClaim', object)) return {};
  const {
    storageClassName = defaultClassIn(storage.all('StorageClass')),
    dataSource,
    dataSourceRef = dataSource,
  } = object.spec;
  return {
    metadata: protectedBy(CLAIM_PROTECTION),
    spec: { storageClassName, dataSource: dataSourceRef, dataSourceRef },
  };
}

function jobFields(job: Job): Fields {
  const {
    metadata: { name, uid, labels: own },
    spec,
  } = job;
  if (spec.manualSelector) return {};
  if (spec.selector !== undefined)
    throw invalid(job, 'spec.selector', 'Invalid value: `selector` not auto-generated');
  const matchLabels = { 'batch.kubernetes.io/controller-uid': uid };
  const labels = {
    ...spec.template.metadata?.labels,
    ...matchLabels,
    'batch.kubernetes.io/job-name': name,
    'controller-uid': uid,
    'job-name': name,
  };
  return {
    metadata: { labels: own ?? labels },
    spec: { selector: { matchLabels }, template: { metadata: { labels } } },
  };
}

/** Gives a Service its cluster IP and node ports. An update that omits them keeps them. @throws Refusal */
export function allocate(service: Service, old: Service | undefined, storage: Storage, dice: Dice): Service {
  const { spec } = service;
  if (spec.type === 'ExternalName' || spec === old?.spec) return service;
  const others = storage.all('Service').filter((other) => keyOf(other) !== keyOf(service));
  const taken = new Set(
    others.flatMap((other) => [
      other.spec.clusterIP,
      ...(other.spec.ports ?? []).map(({ nodePort }) => nodePort),
    ]),
  );
  const take = <T extends string | number>(
    field: string,
    noun: string,
    wanted: T | undefined,
    draw: () => T,
  ): T => {
    if (wanted && wanted !== 'None' && taken.has(wanted))
      throw invalid(service, field, `Invalid value: ${wanted}: provided ${noun} is already allocated`);
    if (wanted) return wanted;
    let value = draw();
    while (taken.has(value)) value = draw();
    taken.add(value);
    return value;
  };
  const clusterIP = take(
    'spec.clusterIPs',
    'IP',
    spec.clusterIP || old?.spec.clusterIP,
    () => `10.96.${dice.between(1, 255)}.${dice.between(1, 254)}`,
  );
  const ports = spec.ports?.map(({ nodePort, ...port }, index) => {
    if (spec.type === 'ClusterIP') return port;
    const wanted = nodePort ?? old?.spec.ports?.find(({ name }) => name === port.name)?.nodePort;
    return {
      ...port,
      nodePort: take(`spec.ports[${index}].nodePort`, 'port', wanted, () => dice.between(30_086, 32_767)),
    };
  });
  return mergePatch(service, {
    spec: { clusterIP, clusterIPs: [clusterIP], ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack', ports },
  });
}
