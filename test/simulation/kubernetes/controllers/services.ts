/** Maintains EndpointSlices, and gives load balancers and Ingresses the cluster's address. */
import type { ApiServer } from '../api-server.ts';
import { hasEnded, isReady, isTerminating, namespaceOf, type Pod, type Service } from '../objects.ts';
import { selects } from '../selectors.ts';
import type { Manager } from './manager.ts';
import { isOwnedBy, referenceTo } from './owned-objects.ts';

const targets = ({ spec }: Service, pod: Pod | undefined): boolean =>
  spec.selector !== undefined &&
  pod?.status.podIP !== undefined &&
  !hasEnded(pod) &&
  selects({ matchLabels: spec.selector }, pod.metadata.labels);

export const backendsOf = (api: ApiServer, service: Service): Pod[] =>
  api.all('Pod', namespaceOf(service)).filter((pod) => targets(service, pod));

export function runServices(manager: Manager, address: string): void {
  const ingress = [{ ip: address }];
  const reconcile = (service: Service): void => {
    manager.setStatus(service, {
      loadBalancer: { ingress: service.spec.type === 'LoadBalancer' ? ingress : null },
    });
    if (service.spec.selector !== undefined && !isTerminating(service)) writeSlice(manager, service);
  };
  const enqueue = manager.control('Service', reconcile, 'EndpointSlice');
  manager.on('Pod', ({ old, object }) => {
    for (const service of manager.api.all('Service', namespaceOf(object)))
      if (targets(service, object) || targets(service, old)) enqueue(service);
  });
  manager.control('Ingress', (object) => manager.setStatus(object, { loadBalancer: { ingress } }));
}

function writeSlice(manager: Manager, service: Service): void {
  const {
    metadata: { namespace, name },
    spec,
  } = service;
  const pods = backendsOf(manager.api, service);
  const containerPorts = pods.flatMap((pod) => pod.spec.containers).flatMap(({ ports = [] }) => ports);
  const content = {
    endpoints: pods.map((pod) => ({
      addresses: [pod.status.podIP],
      conditions: {
        ready: spec.publishNotReadyAddresses === true || (isReady(pod) && !isTerminating(pod)),
        serving: isReady(pod),
        terminating: isTerminating(pod),
      },
      nodeName: pod.spec.nodeName,
      targetRef: { kind: 'Pod', namespace, name: pod.metadata.name, uid: pod.metadata.uid },
    })),
    ports: spec.ports?.map(({ name: portName = '', protocol, targetPort }) => ({
      name: portName,
      protocol,
      port:
        typeof targetPort === 'string'
          ? containerPorts.find((port) => port.name === targetPort)?.containerPort
          : targetPort,
    })),
  };
  const slice = manager.api.all('EndpointSlice', namespace).find((one) => isOwnedBy(one, service));
  const labels = {
    ...service.metadata.labels,
    'kubernetes.io/service-name': name,
    'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
  };
  if (slice !== undefined) manager.patch(slice, content);
  else
    manager.create({
      kind: 'EndpointSlice',
      metadata: { namespace, generateName: `${name}-`, labels, ownerReferences: [referenceTo(service)] },
      addressType: 'IPv4',
      ...content,
    });
}
