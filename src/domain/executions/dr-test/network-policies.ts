/**
 * The NetworkPolicies that isolate the namespaces of a DR test. They can reach only each other and DNS. The only
 * outside ingress is from the API server, which proxies the checks, and from the operators of restored resources. Pure.
 */

import { at, type Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import { addressPeer } from '../../objects/address-peer.ts';
import { helperNamespace } from './isolation-helper.ts';
import { ALLOWED_PORT, DNS_PORT } from './program-contract.ts';

/** Labels the namespaces of a DR test with its ID. */
export const DR_TEST_LABEL = 'antipode.dev/drill';
const POLICY_NAME = 'antipode-drill';

/** The namespaces in which clusters commonly run DNS. */
const DNS_NAMESPACES = ['kube-system', 'openshift-dns'];
/** The address of NodeLocal DNSCache in the upstream Kubernetes manifest. */
const NODE_LOCAL_DNS = '169.254.20.10';

const bothProtocols = (port: number): readonly Fields[] =>
  ['UDP', 'TCP'].map((protocol) => ({ protocol, port }));

export const byName = (operator: 'In' | 'NotIn', values: readonly string[]): Fields => ({
  matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator, values }],
});

const policy = (namespace: string, name: string, id: string, spec: Fields): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { namespace, name, labels: { [DR_TEST_LABEL]: id } },
  spec: { podSelector: {}, ...spec },
});

/** Its name follows from its rules, because several scenarios of a joint test may have the same namespace. */
export const jointPolicy = (namespace: string, id: string, spec: Fields): KubeObject =>
  policy(namespace, distinctName(POLICY_NAME, [JSON.stringify(spec)], 63), id, spec);

/**
 * @param apiServers the endpoint addresses of the `kubernetes` Service
 * @param own in a joint test: the test namespaces of this application, which then take the place of the whole test
 */
export function isolationPolicy(
  namespace: string,
  id: string,
  apiServers: readonly string[],
  own?: readonly string[],
): KubeObject {
  const sameTest = { matchLabels: { [DR_TEST_LABEL]: id } };
  const helper = [helperNamespace(id)];
  // Some API servers reach Pods through agents that run in kube-system.
  const agents = { namespaceSelector: byName('In', ['kube-system']) };
  const application = own && byName('In', own);
  const spec = {
    policyTypes: ['Ingress', 'Egress'],
    ingress: [
      { from: [{ namespaceSelector: application ?? sameTest }, agents, ...apiServers.map(addressPeer)] },
    ],
    egress: [
      { to: [{ namespaceSelector: application ?? { ...sameTest, ...byName('NotIn', helper) } }] },
      {
        to: [{ namespaceSelector: byName('In', helper) }],
        ports: [{ protocol: 'TCP', port: ALLOWED_PORT }, ...bothProtocols(DNS_PORT)],
      },
      {
        to: [{ namespaceSelector: byName('In', DNS_NAMESPACES) }, addressPeer(NODE_LOCAL_DNS)],
        ports: [53, 5353].flatMap(bothProtocols),
      },
    ],
  };
  return own === undefined ? policy(namespace, POLICY_NAME, id, spec) : jointPolicy(namespace, id, spec);
}

/**
 * Allows DNS servers that are not Pods, on port 53 only: Google's shares its address with the metadata server.
 * @param servers must not be empty, which would allow every address
 */
export const dnsPolicy = (namespace: string, id: string, servers: readonly string[]): KubeObject =>
  policy(namespace, `${POLICY_NAME}-dns`, id, {
    policyTypes: ['Egress'],
    egress: [{ to: servers.map(addressPeer), ports: bothProtocols(53) }],
  });

/** Allows the destinations in `verification.allowEgress`. */
export const egressPolicy = (namespace: string, id: string, egress: readonly Fields[]): KubeObject =>
  policy(namespace, `${POLICY_NAME}-egress`, id, { policyTypes: ['Egress'], egress });

export interface PodGroup {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Lets an operator's Pods connect to the namespace of its resource. The test still cannot connect to them. */
export function operatorPolicy(resource: KubeObject, id: string, operator: KubeObject): KubeObject {
  const namespaceSelector = byName('In', [operator.metadata.namespace ?? '']);
  const from = [{ namespaceSelector, podSelector: at(operator, 'spec', 'selector') }];
  const { namespace = '' } = resource.metadata;
  return jointPolicy(namespace, id, { policyTypes: ['Ingress'], ingress: [{ from }] });
}

/** Lets the Pods of one workload reach the API server. */
export const apiClientPolicy = ({ namespace, labels }: PodGroup, id: string, rule: Fields): KubeObject =>
  jointPolicy(namespace, id, {
    podSelector: { matchLabels: labels },
    policyTypes: ['Egress'],
    egress: [rule],
  });
