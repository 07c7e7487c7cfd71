/**
 * Writes the files that a cluster needs before its servers start: its CA, keys, certificates and the
 * administrator's kubeconfig.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Credentials, kubeconfig } from '../kubeconfig.ts';
import {
  type Authority,
  createAuthority,
  createSigningKey,
  issueClient,
  issueServer,
  type KeyPair,
  type Validity,
} from '../pki/certificate.ts';
import {
  adminKubeconfig,
  authenticationConfig,
  type ControlPlanePlan,
  egressSelector,
  egressSocket,
  pki,
} from './control-plane-flags.ts';
import { LOOPBACK } from './ports.ts';

const DAY_MS = 86_400_000;
const LIFETIME_MS = 365 * DAY_MS;
const ADMINISTRATOR = { commonName: 'admin', organizations: ['system:masters'] };

/** @param now wall-clock milliseconds */
export function writeClusterFiles(plan: ControlPlanePlan, now: number): void {
  // Backdate by a day, because the clocks of containers and virtual machines can lag.
  const validity: Validity = { notBefore: now - DAY_MS, notAfter: now + LIFETIME_MS };
  mkdirSync(pki(plan, ''), { recursive: true });
  mkdirSync(join(plan.directory, 'logs'), { recursive: true });
  const authority = createAuthority(`antipode-lab-${plan.name}`, validity);
  const firstService = plan.serviceRange.replace(/\.0\/.*$/, '.1');
  const server = issueServer(
    authority,
    { commonName: 'kube-apiserver' },
    { names: ['localhost', 'kubernetes.default.svc'], addresses: [LOOPBACK, firstService] },
    validity,
  );
  const admin = issueClient(authority, ADMINISTRATOR, validity);
  const signing = createSigningKey();
  writePair(plan, 'ca', authority);
  writePair(plan, 'server', server);
  writePair(plan, 'admin', admin);
  writeSecret(pki(plan, 'sa.key'), signing.privateKey);
  writeSecret(pki(plan, 'sa.pub'), signing.publicKey);
  trustIssuers(plan, []);
  writeFileSync(egressSelector(plan), JSON.stringify(egressSelection(egressSocket(plan))));
  writeSecret(
    adminKubeconfig(plan),
    kubeconfigFor(plan, plan.ports.apiServer, {
      clientCertificate: admin.certificate,
      clientKey: admin.key,
    }),
  );
}

/** Sets the external token issuers. A running API server reloads the file. */
export function trustIssuers(cluster: { readonly directory: string }, jwt: readonly object[]): void {
  const config = { apiVersion: 'apiserver.config.k8s.io/v1beta1', kind: 'AuthenticationConfiguration', jwt };
  writeFileSync(authenticationConfig(cluster), JSON.stringify(config));
}

/** Routes the API server's connections into the cluster through the lab's proxy. See egress.ts. */
function egressSelection(socket: string): object {
  const connection = { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName: socket } } };
  return {
    apiVersion: 'apiserver.k8s.io/v1beta1',
    kind: 'EgressSelectorConfiguration',
    egressSelections: [{ name: 'cluster', connection }],
  };
}

/** Returns a kubeconfig for a loopback port, which is either the API server's or its link's. */
export function kubeconfigFor(
  cluster: { readonly name: string; readonly directory: string },
  port: number,
  credentials: Credentials,
): string {
  const authority = readFileSync(pki(cluster, 'ca.crt'), 'utf8');
  return kubeconfig({ name: cluster.name, server: `https://${LOOPBACK}:${port}`, authority }, credentials);
}

export function readAdministrator(cluster: { readonly directory: string }): KeyPair {
  return {
    certificate: readFileSync(pki(cluster, 'admin.crt'), 'utf8'),
    key: readFileSync(pki(cluster, 'admin.key'), 'utf8'),
  };
}

export function readAuthority(cluster: { readonly name: string; readonly directory: string }): Authority {
  return {
    commonName: `antipode-lab-${cluster.name}`,
    certificate: readFileSync(pki(cluster, 'ca.crt'), 'utf8'),
    key: readFileSync(pki(cluster, 'ca.key'), 'utf8'),
  };
}

function writePair(plan: ControlPlanePlan, name: string, pair: KeyPair): void {
  writeSecret(pki(plan, `${name}.crt`), pair.certificate);
  writeSecret(pki(plan, `${name}.key`), pair.key);
}

function writeSecret(path: string, content: string): void {
  writeFileSync(path, content, { mode: 0o600 });
}
