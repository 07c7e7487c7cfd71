/**
 * Builds the command lines of the control plane servers. These are pure functions, so that all flags are
 * in one place and a test can check that every server listens on loopback.
 */
import { join } from 'node:path';
import { LOOPBACK } from './ports.ts';

export interface ControlPlanePlan {
  readonly name: string;
  readonly directory: string;
  /** A globally unique etcd member name, used to detect another etcd on our port. */
  readonly etcdMember: string;
  readonly ports: { readonly etcdClient: number; readonly etcdPeer: number; readonly apiServer: number };
  /** Each cluster has ranges of its own, as real regions would. */
  readonly serviceRange: string;
}

/** A node counts as lost this long after its last heartbeat; the default of 50 s would dominate every failover. */
export const NODE_GRACE_SECONDS = 10;

/** A lab is short of CPU, not memory: collect garbage less often, and reuse freed pages without a page fault. */
export const GO_TUNING = { GOGC: '400', GODEBUG: 'madvdontneed=0' };
/** For servers that never need a whole core. Waking a second thread costs them a quarter of their CPU time when idle. */
export const GO_TUNING_FOR_ONE_CORE = { ...GO_TUNING, GOMAXPROCS: '1' };

export function pki(plan: Pick<ControlPlanePlan, 'directory'>, file: string): string {
  return join(plan.directory, 'pki', file);
}

export function adminKubeconfig(plan: Pick<ControlPlanePlan, 'directory'>): string {
  return join(plan.directory, 'admin.kubeconfig');
}

/** The socket through which the API server reaches webhooks, kubelets and Pods. Socket paths must be short. */
export function egressSocket(plan: Pick<ControlPlanePlan, 'directory'>): string {
  return join(plan.directory, 'egress');
}

export function egressSelector(plan: Pick<ControlPlanePlan, 'directory'>): string {
  return join(plan.directory, 'egress-selector.json');
}

export function authenticationConfig(plan: Pick<ControlPlanePlan, 'directory'>): string {
  return join(plan.directory, 'authentication.json');
}

export function etcdUrl(port: number): string {
  return `http://${LOOPBACK}:${port}`;
}

/** @param data where the member keeps its files */
export function etcdFlags(member: string, data: string, ports: { client: number; peer: number }): string[] {
  return [
    `--name=${member}`,
    `--data-dir=${data}`,
    `--listen-client-urls=${etcdUrl(ports.client)}`,
    `--advertise-client-urls=${etcdUrl(ports.client)}`,
    `--listen-peer-urls=${etcdUrl(ports.peer)}`,
    `--initial-advertise-peer-urls=${etcdUrl(ports.peer)}`,
    `--initial-cluster=${member}=${etcdUrl(ports.peer)}`,
    `--initial-cluster-token=${member}`,
    '--log-level=warn',
    // The same value as kubeadm. It lets API servers send bookmarks for idle kinds too.
    '--watch-progress-notify-interval=5s',
    // Unsynced data is lost only if the machine crashes, not if the process is killed.
    '--unsafe-no-fsync',
  ];
}

export function apiServerFlags(plan: ControlPlanePlan): string[] {
  return [
    `--etcd-servers=${etcdUrl(plan.ports.etcdClient)}`,
    `--bind-address=${LOOPBACK}`,
    `--secure-port=${plan.ports.apiServer}`,
    // The default is another interface's address, which an offline machine does not have.
    `--advertise-address=${LOOPBACK}`,
    '--endpoint-reconciler-type=none',
    `--cert-dir=${pki(plan, '')}`,
    `--tls-cert-file=${pki(plan, 'server.crt')}`,
    `--tls-private-key-file=${pki(plan, 'server.key')}`,
    `--client-ca-file=${pki(plan, 'ca.crt')}`,
    // A cluster cannot trust another's tokens if both have the same issuer.
    `--service-account-issuer=https://${plan.name}.invalid`,
    `--authentication-config=${authenticationConfig(plan)}`,
    `--service-account-key-file=${pki(plan, 'sa.pub')}`,
    `--service-account-signing-key-file=${pki(plan, 'sa.key')}`,
    // As on EKS and AKS, which shorten longer tokens with only a warning.
    '--service-account-max-token-expiration=24h',
    `--egress-selector-config-file=${egressSelector(plan)}`,
    // Services are IPv4 unless they ask for IPv6.
    `--service-cluster-ip-range=${plan.serviceRange},fd00:96::/112`,
    // As in real clusters. The Node authorizer also keeps the cache of PersistentVolumes running, which the server
    // would otherwise stop for good once no admission policy has them as parameters.
    '--authorization-mode=Node,RBAC',
    '--allow-privileged',
    '--profiling=false',
  ];
}

export function controllerManagerFlags(plan: ControlPlanePlan): string[] {
  return [
    ...clientFlags(plan),
    `--service-account-private-key-file=${pki(plan, 'sa.key')}`,
    `--root-ca-file=${pki(plan, 'ca.crt')}`,
    '--use-service-account-credentials',
    '--node-monitor-period=1s',
    `--node-monitor-grace-period=${NODE_GRACE_SECONDS}s`,
  ];
}

export function schedulerFlags(plan: ControlPlanePlan): string[] {
  return clientFlags(plan);
}

function clientFlags(plan: ControlPlanePlan): string[] {
  const kubeconfig = adminKubeconfig(plan);
  return [
    `--kubeconfig=${kubeconfig}`,
    `--authentication-kubeconfig=${kubeconfig}`,
    `--authorization-kubeconfig=${kubeconfig}`,
    '--leader-elect=false',
    // Nothing scrapes these metrics, and opening no port avoids port conflicts.
    '--secure-port=0',
    `--bind-address=${LOOPBACK}`,
    '--profiling=false',
  ];
}
