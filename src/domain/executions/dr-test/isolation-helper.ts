/**
 * Builds the helper of a DR test: a server in a namespace of its own, which listens on one port that the test's
 * NetworkPolicy allows and one that it forbids. A Pod that reaches only the first is isolated, and not merely cut
 * off or calling a server that is down. It also runs the test's DNS proxy. Pure.
 */
import type { Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { HELPER_NAME } from '../../objects/own-names.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import type { DrTest } from '../../records/scenario/test-namespace.ts';
import { HELPER_PROGRAM } from './embedded-programs.ts';
import {
  ALLOWED_PORT,
  DNS_PORT,
  type DnsAliases,
  FORBIDDEN_PORT,
  HELPER_ADDRESS,
  PINNED_HOSTS,
} from './program-contract.ts';

export const HELPER_LABELS = { 'app.kubernetes.io/name': HELPER_NAME } as const;

/** A test that verifies no isolation needs the operator's image only for the names in its data, or to resolve hosts. */
export const needsHelper = (
  { withoutIsolation, allowEgress = [] }: Pick<DrTest, 'withoutIsolation' | 'allowEgress'>,
  { objects }: Pick<PointManifest, 'objects'>,
): boolean =>
  !withoutIsolation ||
  allowEgress.some(({ host }) => host !== undefined) ||
  objects.some(({ key }) => key.startsWith('PersistentVolumeClaim/'));

/** It cannot collide with the application's test namespaces, whose names have a further suffix. */
export const helperNamespace = (id: string): string => `drill-${id}`;

/** How Antipode's own Pods run in a DR test. */
export interface ToolSettings {
  /** Must contain Node.js, as the operator's image does. */
  readonly image: string;
  readonly hasPullSecret: boolean;
  /** Those of the application, for nodes that an autoscaler adds, and those that the present nodes require. */
  readonly tolerations: readonly unknown[];
  /** Whether the platform assigns user IDs and refuses others, as OpenShift does. */
  readonly assignsUsers: boolean;
}

export const RESTRICTED_CONTAINER = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
} as const;

/** Returns the spec of a Pod that runs one container of the image. */
export function toolPodSpec(settings: ToolSettings, container: Fields, security: Fields = {}): Fields {
  const { image, hasPullSecret, tolerations, assignsUsers } = settings;
  return {
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 1,
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    tolerations,
    ...(hasPullSecret && { imagePullSecrets: [{ name: HELPER_NAME }] }),
    securityContext: {
      runAsNonRoot: true,
      ...(!assignsUsers && { runAsUser: 65_532 }),
      seccompProfile: { type: 'RuntimeDefault' },
      ...security,
    },
    containers: [
      {
        image,
        terminationMessagePolicy: 'FallbackToLogsOnError',
        resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '128Mi' } },
        securityContext: RESTRICTED_CONTAINER,
        ...container,
      },
    ],
  };
}

/**
 * @param namespace that of the helper
 * @param namespaces maps the application's namespaces to those of the test
 */
export const dnsAliases = (namespace: string, namespaces: ReadonlyMap<string, string>): DnsAliases => [
  // An application in `default` still finds the API server.
  ['kubernetes.default.svc', 'kubernetes.default.svc'],
  // Proxies such as nginx name their resolver instead of reading resolv.conf.
  ...['kube-dns.kube-system', 'coredns.kube-system', 'dns-default.openshift-dns'].map(
    (server) => [`${server}.svc`, `${HELPER_NAME}.${namespace}.svc`] as const,
  ),
  ...[...namespaces].map(([alias, actual]) => [`${alias}.svc`, `${actual}.svc`] as const),
  ...[...namespaces].map(([alias, actual]) => [`${alias}.pod`, `${actual}.pod`] as const),
];

/** The restricted Pod Security Standard allows this sysctl. */
const LOW_PORTS = { sysctls: [{ name: 'net.ipv4.ip_unprivileged_port_start', value: String(DNS_PORT) }] };

export function helperDeployment(namespace: string, settings: ToolSettings, aliases: DnsAliases): KubeObject {
  const container = {
    name: HELPER_NAME,
    command: ['node', '-e', HELPER_PROGRAM, JSON.stringify(aliases)],
    // A slow moment must not take the test's only DNS server out of its Service.
    readinessProbe: { tcpSocket: { port: ALLOWED_PORT }, periodSeconds: 1, failureThreshold: 30 },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name: HELPER_NAME },
    spec: {
      selector: { matchLabels: HELPER_LABELS },
      template: { metadata: { labels: HELPER_LABELS }, spec: toolPodSpec(settings, container, LOW_PORTS) },
    },
  };
}

/** Its ports equal the container's, which the Amazon VPC CNI requires to enforce a policy. */
export const helperService = (namespace: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace, name: HELPER_NAME },
  spec: {
    selector: HELPER_LABELS,
    ports: [
      { name: 'allowed', port: ALLOWED_PORT },
      { name: 'forbidden', port: FORBIDDEN_PORT },
      { name: 'dns', port: DNS_PORT, protocol: 'UDP' },
      { name: 'dns-tcp', port: DNS_PORT },
    ],
  },
});

/** Publishes the address for Pods that cannot resolve cluster names. */
export const helperConfigMap = (namespace: string, address: string, pinnedHosts: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace, name: HELPER_NAME },
  data: { [HELPER_ADDRESS]: address, [PINNED_HOSTS]: pinnedHosts },
});
