/** Reads a region's cluster, and builds the two objects that connect the operator to it. */

import { dump } from 'js-yaml';
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { regionHealthKind, regionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import { storedRegion } from '../../api/v1alpha1/stored.ts';
import { findCondition } from '../../domain/conditions.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { readClusterUid } from '../../kube/cluster-uid.ts';
import { type Connection, parseKubeconfig } from '../../kube/kubeconfig.ts';
import { NODES, SERVICE_ACCOUNTS } from '../../kube/resource-types.ts';
import type { CliContext } from '../context.ts';
import { type ChosenConnection, singleContextKubeconfig } from '../objective.ts';
import type { RegionOptions } from './options.ts';
import type { RegisteredRegion } from './registered.ts';
import { chooseRoute, clusterEntry, type Route, routeOf, routeWarnings } from './route.ts';
import { type RegionSpec, regionSpec } from './spec.ts';
import { awaitToken, findTokenSecret, type Token, tokenSecret } from './token.ts';

export interface RegionRequest {
  readonly name: string;
  readonly options: RegionOptions;
  readonly chosen: ChosenConnection;
  readonly cluster: Cluster;
}

export interface RegionManifests {
  readonly secret: KubeObject;
  readonly regionHealth: KubeObject;
  readonly spec: RegionSpec;
  /** The operator's connection. */
  readonly connection: Connection;
  /** The token Secret, if it did not exist. A dry run does not create it, so `secret` then has no real token. */
  readonly newTokenSecret: KubeObject | undefined;
  readonly warnings: readonly string[];
}

const NO_TOKEN: Token = { token: 'not-issued-yet', authority: undefined };

/**
 * Creates the token Secret if it is missing, after all input has been validated.
 * @returns the objects, or the problem and its fix
 * @throws KubeError
 */
export async function regionManifests(
  request: RegionRequest,
  registered: readonly RegisteredRegion[],
  cli: CliContext,
): Promise<RegionManifests | string> {
  const { name, options, cluster } = request;
  const account = { namespace: options.serviceAccountNamespace, name: options.serviceAccount };
  const [serviceAccount, uid, nodes, existingToken] = await Promise.all([
    cluster.get(SERVICE_ACCOUNTS, account, cli.signal),
    readClusterUid(cluster, cli.signal),
    cluster.list(NODES, {}, cli.signal),
    findTokenSecret(cluster, account, cli.signal),
  ]);
  if (serviceAccount === undefined)
    return `context ${options.context} has no ServiceAccount ${account.namespace}/${account.name}: install the chart there with --set part=source or part=recovery, or pass --service-account and --service-account-namespace`;
  const own = registered.find(({ object }) => object.metadata.name === name);
  const stored = own && storedRegion(own.object).spec;
  const status = regionHealthStatus.safeParse(own?.object['status']).data;
  // The operator records a cluster's UID only once it has nodes.
  const isSameCluster =
    status?.clusterUid === undefined
      ? findCondition(status?.conditions ?? [], 'Reachable')?.status === 'True'
      : status.clusterUid === uid;
  if (status?.clusterUid !== undefined && !isSameCluster && options.replace !== true)
    return `region ${name} is connected to a different cluster than context ${options.context}. Check --context. If the cluster was rebuilt, pass --replace`;
  const clusterRef = {
    secretName: stored?.clusterRef?.secretName ?? `${name}-kubeconfig`,
    key: stored?.clusterRef?.key ?? 'kubeconfig',
  };
  const keptRegion = isSameCluster ? stored?.region : undefined;
  const spec = regionSpec(options, { name, nodes: nodes.items, clusterRef, storedRegion: keptRegion });
  if (typeof spec === 'string') return spec;

  const storedRoute = isSameCluster && own?.connection ? routeOf(own.connection) : undefined;
  const build = await kubeconfigBuilder(request, storedRoute, cli);
  if (typeof build === 'string') return build;
  const draft = build(NO_TOKEN);
  if (typeof draft === 'string') return draft;
  const newTokenSecret = existingToken === undefined ? tokenSecret(account) : undefined;
  const source =
    existingToken ?? (options.dryRun ? undefined : await cluster.create(tokenSecret(account), cli.signal));
  const token = source === undefined ? NO_TOKEN : await awaitToken(cluster, source, cli);
  const kubeconfig = typeof token === 'string' ? token : build(token);
  if (typeof kubeconfig === 'string') return kubeconfig;

  const { text, connection } = kubeconfig;
  const others = registered.flatMap((one) =>
    one === own || one.connection === undefined ? [] : [[one.object.metadata.name, one.connection] as const],
  );
  return {
    secret: {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: clusterRef.secretName, namespace: options.operatorNamespace },
      data: { [clusterRef.key]: Buffer.from(text).toString('base64') },
    },
    regionHealth: {
      apiVersion: API_VERSION,
      kind: regionHealthKind.kind,
      metadata: { name },
      spec: spec.fields,
    },
    spec,
    connection,
    newTokenSecret,
    warnings: routeWarnings(connection, new Map(others)),
  };
}

type KubeconfigBuilder = (
  token: Token,
) => { readonly text: string; readonly connection: Connection } | string;

/** The builder validates its result as the operator will. The user's own credentials are never part of it. */
async function kubeconfigBuilder(
  { name, options, chosen }: RegionRequest,
  stored: Route | undefined,
  { read, clock }: CliContext,
): Promise<KubeconfigBuilder | string> {
  const paths = [options.certificateAuthority, textAt(chosen.cluster, 'certificate-authority')];
  const files = await Promise.all(paths.map(async (path) => (path ? await read(path) : undefined)));
  const unreadable = paths.find((path, index) => path && !files[index]);
  if (unreadable !== undefined) return `the CA certificate ${unreadable} is missing, empty or cannot be read`;
  const [givenAuthority, contextAuthority] = files;
  const context = { ...routeOf(chosen.connection), ...(contextAuthority && { authority: contextAuthority }) };
  return ({ token, authority: clusterAuthority }) => {
    const route = chooseRoute(options, { context, stored, clusterAuthority, givenAuthority });
    const text = dump(singleContextKubeconfig(name, clusterEntry(route), { token }), { lineWidth: -1 });
    const parsed = parseKubeconfig(text, { kind: 'secret' }, clock.now());
    return parsed.kind === 'valid'
      ? { text, connection: parsed.connection }
      : `the operator's kubeconfig would be invalid (${parsed.message}): check --server, --certificate-authority and --proxy-url`;
  };
}
