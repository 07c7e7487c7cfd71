/** Reads the Service, Ingress or Gateway whose load balancer is the target of a DNS record. Pure. */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseTarget, type Target } from './address.ts';
import type { DnsRecord, Side } from './desired.ts';

export interface Frontend {
  readonly kind: 'Service' | 'Ingress' | 'Gateway';
  readonly namespace: string;
  readonly name: string;
}

/** @returns undefined if the target lists its addresses */
export function frontendOf({ service, ingress, gateway }: DnsRecord[Side]): Frontend | undefined {
  if (service !== undefined) return { kind: 'Service', ...service };
  if (ingress !== undefined) return { kind: 'Ingress', ...ingress };
  return gateway && { kind: 'Gateway', ...gateway };
}

const GROUPS = { Service: '', Ingress: '.networking.k8s.io', Gateway: '.gateway.networking.k8s.io' };

export const frontendKey = ({ kind, namespace, name }: Frontend): string =>
  `${kind}${GROUPS[kind]}/${namespace}/${name}`;

/** A Gateway may report both its IP addresses and a host name for them, which one record cannot hold. */
export function frontendAddresses(object: KubeObject): readonly string[] {
  if (object.kind !== 'Gateway')
    return arrayAt(object, 'status', 'loadBalancer', 'ingress').flatMap(
      (entry) => textAt(entry, 'ip') ?? textAt(entry, 'hostname') ?? [],
    );
  const values = arrayAt(object, 'status', 'addresses')
    .filter((entry) => ['IPAddress', 'Hostname'].includes(textAt(entry, 'type') ?? 'IPAddress'))
    .flatMap((entry) => textAt(entry, 'value') ?? []);
  const ips = values.filter((value) => parseTarget(value)?.type !== 'CNAME');
  return ips.length > 0 ? ips : values;
}

/**
 * Gateway controllers may copy `spec.addresses` to the status without holding those addresses. A connection check does
 * not detect this while the previous region's load balancer still answers.
 * @returns why the targets may still belong to the previous region, with the remedy
 */
export function retainedAddressProblem(
  frontend: KubeObject | undefined,
  targets: readonly Target[],
  previous: readonly Target[],
): string | undefined {
  if (frontend?.kind !== 'Gateway' || arrayAt(frontend, 'spec', 'addresses').length === 0) return undefined;
  const retained = targets.find(({ value }) => previous.some((target) => target.value === value));
  const { namespace, name } = frontend.metadata;
  return (
    retained &&
    `Gateway ${namespace}/${name} still has the previous region's address ${retained.value}. Change its spec.addresses. If both regions share the address, set the record's targets to addresses instead of gateway`
  );
}

/** The TCP ports on which the frontend may serve, the most likely first. */
export function frontendPorts(object: KubeObject): readonly number[] {
  // Controllers also enable TLS and disable HTTP by annotation, so the spec does not tell which port is open.
  if (object.kind === 'Ingress') return [443, 80];
  return arrayAt(object, 'spec', object.kind === 'Gateway' ? 'listeners' : 'ports')
    .filter((entry) => !['UDP', 'SCTP'].includes(textAt(entry, 'protocol') ?? ''))
    .flatMap((entry) => numberAt(entry, 'port') ?? []);
}
