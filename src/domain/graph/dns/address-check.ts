/** Decides which requests show that a record's new addresses are serving. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { type DnsRecord, frontendPorts, type Target } from './desired.ts';

export type AddressRequest =
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number }
  | { readonly kind: 'http'; readonly url: URL; readonly host: string };

/** An address passes if any of its requests does. */
export interface AddressCheck {
  readonly address: string;
  readonly requests: readonly AddressRequest[];
}

const MAX_PORTS = 4;

/** @param frontend the object that reported the addresses, if any */
export function addressChecks(
  { hostname, check }: DnsRecord,
  targets: readonly Target[],
  frontend: KubeObject | undefined,
): readonly AddressCheck[] {
  const protocol =
    check?.protocol ?? (frontend === undefined || frontend.kind === 'Service' ? 'None' : 'TCP');
  if (protocol === 'None') return [];
  const requestsTo = ({ type, value }: Target): readonly AddressRequest[] => {
    if (protocol === 'TCP') {
      const known = frontend === undefined ? [443] : frontendPorts(frontend);
      const ports = check?.port === undefined ? [...new Set(known)].slice(0, MAX_PORTS) : [check.port];
      return ports.map((port) => ({ kind: 'tcp', host: value, port }));
    }
    const port = check?.port === undefined ? '' : `:${check.port}`;
    const url = new URL(
      `${protocol}://${type === 'AAAA' ? `[${value}]` : value}${port}${check?.path ?? '/'}`,
    );
    return [{ kind: 'http', url, host: `${hostname.replace('*', 'antipode-check')}${port}` }];
  };
  // Many clusters have no IPv6 route, so IPv6 is checked only where it is all that clients get.
  const ipv4 = targets.filter(({ type }) => type === 'A');
  return (ipv4.length > 0 ? ipv4 : targets)
    .map((target) => ({ address: target.value, requests: requestsTo(target) }))
    .filter(({ requests }) => requests.length > 0);
}
