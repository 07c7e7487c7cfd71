/**
 * Models the cluster DNS and the containers that Antipode adds to a DR test. Their results follow from the cluster's
 * NetworkPolicies, so a wrong policy fails the test as it would with a real network plugin.
 */
import type { ApiServer } from '../api-server.ts';
import { backendsOf } from '../controllers/services.ts';
import { admits } from '../network-policy.ts';
import { isReady } from '../objects.ts';
import type { Container, Program } from '../program.ts';

export const CLUSTER_DNS = { address: '10.96.0.10', image: 'coredns:1' } as const;

const POLL_MILLIS = 600;
const EXIT_CODES = { leak: 10, cutOff: 11, noDns: 12 } as const;

interface IsolationCheck {
  readonly ports: { readonly allowed: number; readonly forbidden: number };
  readonly leakSeconds: number;
  readonly cutOffSeconds: number;
  readonly dns?: { readonly name: string; readonly seconds: number };
}

/** Passes every other container to `program`. */
export function withSystemPrograms(api: ApiServer, program: Program): Program {
  return (container) => {
    const { name, podName, image, environment } = container;
    const helper = environment['ANTIPODE_HELPER_ADDRESS'];
    const isServer = image === CLUSTER_DNS.image || (name === 'antipode-isolation' && helper === undefined);
    if (isServer) return;
    if (podName.startsWith('antipode-probe-hosts-')) resolveHosts(api, container);
    else if (helper === undefined) program(container);
    else if (name === 'antipode-names') awaitDnsProxy(api, container, helper);
    else if (name === 'antipode-isolation' || name === 'probe') checkIsolation(api, container, helper);
    else program(container);
  };
}

function reaches(
  api: ApiServer,
  { namespace, podName }: Container,
  address: string,
  port: number,
  protocol = 'TCP',
): boolean {
  const pod = api.get('Pod', namespace, podName);
  const service = api.all('Service').find(({ spec }) => spec.clusterIP === address);
  const target = service?.spec.ports?.find(
    (one) => one.port === port && one.protocol === protocol,
  )?.targetPort;
  if (pod === undefined || service === undefined || target === undefined) return false;
  return backendsOf(api, service).some(
    (backend) => isReady(backend) && admits(api, pod, backend, Number(target), protocol),
  );
}

/** Repeats `step` until the container exits. */
function poll(container: Container, step: (elapsedSeconds: number) => void, round = 1): void {
  container.after(POLL_MILLIS, () => {
    step((round * POLL_MILLIS) / 1000);
    poll(container, step, round + 1);
  });
}

function checkIsolation(api: ApiServer, container: Container, helper: string): void {
  const { ports, leakSeconds, cutOffSeconds, dns } = JSON.parse(
    container.command.at(-1) ?? '',
  ) as IsolationCheck;
  poll(container, (elapsed) => {
    if (reaches(api, container, helper, ports.forbidden)) {
      if (elapsed > leakSeconds) container.exit(EXIT_CODES.leak, `${helper}:${ports.forbidden} is reachable`);
    } else if (!reaches(api, container, helper, ports.allowed)) {
      if (elapsed > cutOffSeconds)
        container.exit(EXIT_CODES.cutOff, `${helper}:${ports.allowed} is unreachable`);
    } else if (dns === undefined || reaches(api, container, CLUSTER_DNS.address, 53, 'UDP'))
      container.exit(0);
    else if (elapsed > dns.seconds)
      container.exit(EXIT_CODES.noDns, `${dns.name} was not resolved by ${CLUSTER_DNS.address}`);
  });
}

function awaitDnsProxy(api: ApiServer, container: Container, helper: string): void {
  poll(container, (elapsed) => {
    if (reaches(api, container, helper, 53, 'UDP')) container.exit(0);
    else if (elapsed > 60) container.exit(1, `the DNS proxy at ${helper} does not answer`);
  });
}

/** Each host gets an address that is reserved for documentation. The hosts follow `node -e SCRIPT FILE`. */
function resolveHosts(api: ApiServer, container: Container): void {
  container.after(POLL_MILLIS, () => {
    const hasDns = reaches(api, container, CLUSTER_DNS.address, 53, 'UDP');
    container.exit(
      0,
      JSON.stringify(
        container.command.slice(4).map((_, index) => (hasDns ? [`203.0.113.${index + 1}`] : [])),
      ),
    );
  });
}
