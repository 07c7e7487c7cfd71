/**
 * The NetworkPolicy that isolates the namespaces of a DR test. They can reach only each other and DNS. The only
 * outside ingress is from the API server, which proxies the checks. Pure.
 */
import type { KubeObject } from '../../api/object.ts';

/** Labels the namespaces of a DR test with its ID. */
export const DR_TEST_LABEL = 'antipode.dev/drill';
const POLICY_NAME = 'antipode-drill';

/** The namespaces in which clusters commonly run DNS. */
const DNS_NAMESPACES = ['kube-system', 'openshift-dns'];
/** The address of NodeLocal DNSCache in the upstream Kubernetes manifest. */
const NODE_LOCAL_DNS = '169.254.20.10/32';
const DNS_PORTS = [53, 5353].flatMap((port) => ['UDP', 'TCP'].map((protocol) => ({ protocol, port })));

/** @param apiServers the endpoint addresses of the `kubernetes` Service */
export function isolationPolicy(namespace: string, id: string, apiServers: readonly string[]): KubeObject {
  const sameTest = { namespaceSelector: { matchLabels: { [DR_TEST_LABEL]: id } } };
  const dns = {
    namespaceSelector: {
      matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: DNS_NAMESPACES }],
    },
  };
  // Some API servers reach Pods through agents that run in kube-system.
  const agents = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } };
  const callers = apiServers.map((address) => ({
    ipBlock: { cidr: `${address}/${address.includes(':') ? 128 : 32}` },
  }));
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace, name: POLICY_NAME, labels: { [DR_TEST_LABEL]: id } },
    spec: {
      podSelector: {},
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [sameTest, agents, ...callers] }],
      egress: [{ to: [sameTest] }, { to: [dns, { ipBlock: { cidr: NODE_LOCAL_DNS } }], ports: DNS_PORTS }],
    },
  };
}
