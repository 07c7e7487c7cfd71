/**
 * What isolates the namespaces of a drill: nothing gets out but to each other and to
 * DNS, and nothing gets in but the API server, through which the checks ask. Pure.
 */
import type { KubeObject } from '../../api/object.ts';

/** On the namespaces of a drill: its id. */
export const DRILL_LABEL = 'antipode.dev/drill';
const POLICY_NAME = 'antipode-drill';

/** Namespaces in which clusters have their DNS, by the label that every namespace has. */
const DNS_NAMESPACES = ['kube-system', 'openshift-dns'];
/** Where the DNS cache of each node listens, by Kubernetes' own manifest. */
const NODE_LOCAL_DNS = '169.254.20.10/32';
const DNS_PORTS = [53, 5353].flatMap((port) => ['UDP', 'TCP'].map((protocol) => ({ protocol, port })));

/** @param apiServers their addresses, as the cluster's own Service `kubernetes` leads to them */
export function drillPolicy(namespace: string, id: string, apiServers: readonly string[]): KubeObject {
  const each = { namespaceSelector: { matchLabels: { [DRILL_LABEL]: id } } };
  const dns = {
    namespaceSelector: {
      matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: DNS_NAMESPACES }],
    },
  };
  // Where the API server reaches Pods through agents, these run among the system's own.
  const agents = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } };
  const callers = apiServers.map((address) => ({
    ipBlock: { cidr: `${address}/${address.includes(':') ? 128 : 32}` },
  }));
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace, name: POLICY_NAME, labels: { [DRILL_LABEL]: id } },
    spec: {
      podSelector: {},
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [each, agents, ...callers] }],
      egress: [{ to: [each] }, { to: [dns, { ipBlock: { cidr: NODE_LOCAL_DNS } }], ports: DNS_PORTS }],
    },
  };
}
