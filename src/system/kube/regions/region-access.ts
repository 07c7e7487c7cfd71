/**
 * Finds and validates a region's kubeconfig, given its RegionHealth and the referenced Secret. Pure. Each message
 * states the problem, where it is and how to fix it.
 */

import { fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { decodeText } from '../../../api/text-file.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { describeAbsent } from '../../../domain/executions/health/cluster-identity.ts';
import { validityProblem } from '../client/certificates.ts';
import { type Connection, parseKubeconfig } from '../client/kubeconfig.ts';
import type { ClusterAccess, ClusterUnavailableReason } from '../cluster.ts';

/** Where a region's kubeconfig is expected. */
export interface KubeconfigSecretRef {
  readonly region: string;
  readonly namespace: string;
  readonly secretName: string;
  readonly key: string;
}

export type Unavailable = Extract<ClusterAccess, { kind: 'unavailable' }>;

export type KubeconfigText = { readonly kind: 'text'; readonly text: string } | Unavailable;
export type RegionConnection = { readonly kind: 'connection'; readonly connection: Connection } | Unavailable;

export function regionNotFound(region: string): Unavailable {
  return unavailable('RegionNotFound', `there is no RegionHealth ${region}: create it, or correct the name`);
}

/** Returns the Secret and key that `region` references. */
export function kubeconfigSecretRef(
  region: KubeObject,
  namespace: string,
): KubeconfigSecretRef | Unavailable {
  const { name } = region.metadata;
  if (fieldsAt(region, 'spec', 'clusterRef') === undefined)
    return unavailable('NoCluster', describeAbsent(name));
  const secretName = textAt(region, 'spec', 'clusterRef', 'secretName');
  const key = textAt(region, 'spec', 'clusterRef', 'key') ?? 'kubeconfig';
  if (secretName !== undefined && secretName !== '') return { region: name, namespace, secretName, key };
  return unavailable(
    'KubeconfigSecretNotFound',
    `RegionHealth ${name} names no Secret: set spec.clusterRef.secretName, or a valid spec.clusterRef.endpoint`,
  );
}

/** Extracts the kubeconfig. @param secret undefined if the Secret does not exist */
export function kubeconfigText(
  secret: KubeObject | undefined,
  secretRef: KubeconfigSecretRef,
): KubeconfigText {
  const { region, namespace, secretName, key } = secretRef;
  if (secret === undefined)
    return unavailable(
      'KubeconfigSecretNotFound',
      `Secret ${namespace}/${secretName}, named by RegionHealth ${region}, does not exist: create it with ` +
        `kubectl -n ${namespace} create secret generic ${secretName} --from-file=${key}=PATH_OF_KUBECONFIG`,
    );
  const encoded = textAt(secret, 'data', key);
  if (encoded === undefined || encoded === '') {
    const keys = Object.keys(fieldsAt(secret, 'data') ?? {});
    const existingKeys = keys.length === 0 ? 'it is empty' : `it has ${keys.join(', ')}`;
    return unavailable(
      'KubeconfigInvalid',
      `Secret ${namespace}/${secretName} has no key ${key} (${existingKeys}): ` +
        `put the kubeconfig under it, or set spec.clusterRef.key of RegionHealth ${region}`,
    );
  }
  return { kind: 'text', text: decodeText(Buffer.from(encoded, 'base64')) };
}

/** Checks a kubeconfig that came from `place`. */
export function regionConnection(
  text: string,
  secretRef: KubeconfigSecretRef,
  now: Instant,
): RegionConnection {
  const parsed = parseKubeconfig(text, { kind: 'secret' }, now);
  return parsed.kind === 'valid'
    ? { kind: 'connection', connection: parsed.connection }
    : unusable(secretRef, parsed.message);
}

/**
 * Whether two connections point to the same cluster, so that a client can switch between their credentials.
 * A different CA at the same address may mean that the cluster was rebuilt.
 */
export function isSameServer(first: Connection, second: Connection): boolean {
  const [a, b] = [first, second].map(({ kubeConfig }) => kubeConfig.getCurrentCluster());
  const isSameRoute = first.server === second.server && first.proxyUrl === second.proxyUrl;
  return (
    isSameRoute && a?.caData === b?.caData && a?.caFile === b?.caFile && a?.tlsServerName === b?.tlsServerName
  );
}

/** Reports a client certificate that is no longer valid. Returns undefined while the connection is usable. */
export function expiry(
  { validity }: Connection,
  secretRef: KubeconfigSecretRef,
  now: Instant,
): Unavailable | undefined {
  const problem = validity === undefined ? undefined : validityProblem(validity, now);
  return problem === undefined ? undefined : unusable(secretRef, problem);
}

/** GKE's DNS endpoint rejects Kubernetes tokens by default, with a bare 401. @param host with its port */
export const gkeEndpointHint = (host: string): string | undefined =>
  /\.gke\.goog\.?(:\d+)?$/.test(host)
    ? `${host} is a GKE DNS endpoint, which accepts ServiceAccount tokens only after gcloud container clusters update CLUSTER --enable-k8s-tokens-via-dns. Otherwise run kubectl dr region add with --auth identity, or with the IP endpoint as --server`
    : undefined;

function unusable({ region, namespace, secretName, key }: KubeconfigSecretRef, problem: string): Unavailable {
  return unavailable(
    'KubeconfigInvalid',
    `the kubeconfig of RegionHealth ${region} (Secret ${namespace}/${secretName}, key ${key}) cannot be used: ` +
      `${problem}. Replace it in the Secret; the change takes effect immediately`,
  );
}

export function unavailable(reason: ClusterUnavailableReason, message: string): Unavailable {
  return { kind: 'unavailable', reason, message };
}
