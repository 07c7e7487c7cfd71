/** Reads the registered regions and a region's cluster, and builds the objects that connect the operator to it. */

import { dump } from 'js-yaml';
import { type Fields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { regionHealthKind, regionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import { type StoredRegion, storedRegion } from '../../api/v1alpha1/stored.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { CLUSTER_ANNOTATION, knownClusterUid } from '../../domain/executions/health/cluster-identity.ts';
import type { NamespacedName } from '../../domain/records/scenario/replicator-subjects.ts';
import {
  type Connection,
  parseKubeconfig,
  singleContextKubeconfig,
} from '../../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import {
  clusterEntry,
  endpointDigest,
  endpointOf,
  type Route,
} from '../../system/kube/regions/region-endpoint.ts';
import { CONFIG_MAPS, NODES, REGIONS, SERVICE_ACCOUNTS } from '../../system/kube/resource-types.ts';
import { storedConnection } from '../commands/source-graph.ts';
import type { ChosenConnection } from '../connection/objective.ts';
import type { CliContext } from '../context.ts';
import type { RegionOptions } from './options.ts';
import { bundle, chooseRoute, routeOf, routeWarnings } from './route.ts';
import { type RegionSpec, regionSpec } from './spec.ts';
import { awaitToken, findTokenSecret, type Token, tokenSecret } from './token.ts';

interface RegisteredRegion {
  readonly object: KubeObject;
  /** Undefined if its kubeconfig is missing or invalid. */
  readonly route: Route | undefined;
}

/**
 * Reads the regions that the objective cluster already has, with the operator's route to each.
 * @throws KubeError
 */
export async function readRegisteredRegions(
  objective: Cluster,
  namespace: string,
  { clock, signal }: Pick<CliContext, 'clock' | 'signal'>,
): Promise<readonly RegisteredRegion[]> {
  const readRoute = async (region: KubeObject): Promise<Route | undefined> => {
    const endpoint = endpointOf(region);
    if (endpoint !== undefined) return endpoint;
    const parsed = await storedConnection(region, { objective, operatorNamespace: namespace, clock }, signal);
    return parsed.kind === 'connection' ? routeOf(parsed.connection) : undefined;
  };
  const { items } = await objective.list(REGIONS, {}, signal);
  return Promise.all(items.map(async (object) => ({ object, route: await readRoute(object) })));
}

export interface RegionRequest {
  readonly name: string;
  readonly options: RegionOptions;
  readonly chosen: ChosenConnection;
  readonly cluster: Cluster;
}

export interface RegionManifests {
  /** Undefined if the operator uses its own identity. */
  readonly secret: KubeObject | undefined;
  readonly regionHealth: KubeObject;
  readonly spec: RegionSpec;
  /** The operator's connection. */
  readonly connection: Pick<Connection, 'server' | 'digest'>;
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
  // The operator records a cluster's UID only once it has found the region there.
  const known = own && knownClusterUid(own.object);
  const isSameCluster =
    known === undefined
      ? findCondition(status?.conditions ?? [], 'Reachable')?.status === 'True'
      : known === uid;
  const isReplaced = known !== undefined && !isSameCluster;
  if (isReplaced && options.replace !== true)
    return `region ${name} is connected to a different cluster than context ${options.context}. Check --context. If the cluster was rebuilt, pass --replace`;
  const isRouteRight = isSameCluster && status?.otherClusterUid === undefined;
  const build = await kubeconfigBuilder(request, isRouteRight ? own?.route : undefined, cli);
  if (typeof build === 'string') return build;
  const storedRef = stored?.clusterRef;
  const input = { name, nodes: nodes.items, storedRegion: isSameCluster ? stored?.region : undefined };
  const specWith = (clusterRef: Fields) => regionSpec(options, { ...input, clusterRef });
  const setting: Setting = { account, existingToken, storedRef, build, specWith };
  const hasToken = options.auth === undefined ? storedRef?.endpoint === undefined : options.auth === 'token';
  const access = await (hasToken ? withToken : withIdentity)(request, setting, cli);
  if (typeof access === 'string') return access;
  const others = registered.flatMap((one) =>
    one === own || one.route === undefined ? [] : [[one.object.metadata.name, one.route] as const],
  );
  return {
    ...access,
    regionHealth: {
      apiVersion: API_VERSION,
      kind: regionHealthKind.kind,
      metadata: { name, ...(isReplaced && uid && { annotations: { [CLUSTER_ANNOTATION]: uid } }) },
      spec: access.spec.fields,
    },
    warnings: [...routeWarnings(access.connection, new Map(others), hasToken), ...access.warnings],
  };
}

interface Setting {
  readonly account: NamespacedName;
  readonly existingToken: KubeObject | undefined;
  readonly storedRef: NonNullable<StoredRegion['spec']>['clusterRef'];
  readonly build: KubeconfigBuilder;
  readonly specWith: (clusterRef: Fields) => RegionSpec | string;
}

type Access = Omit<RegionManifests, 'regionHealth'> & { readonly connection: Connection };

async function withToken(
  { name, options, cluster }: RegionRequest,
  { account, existingToken, storedRef, build, specWith }: Setting,
  cli: CliContext,
): Promise<Access | string> {
  const { secretName = `${name}-kubeconfig`, key = 'kubeconfig' } = storedRef ?? {};
  const spec = specWith({ secretName, key });
  if (typeof spec === 'string') return spec;
  const draft = build(NO_TOKEN);
  if (typeof draft === 'string') return draft;
  const newTokenSecret = existingToken === undefined ? tokenSecret(account) : undefined;
  const source =
    existingToken ?? (options.dryRun ? undefined : await cluster.create(tokenSecret(account), cli.signal));
  const token = source === undefined ? NO_TOKEN : await awaitToken(cluster, source, cli);
  const kubeconfig = typeof token === 'string' ? token : build(token);
  if (typeof kubeconfig === 'string') return kubeconfig;
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: secretName, namespace: options.operatorNamespace },
    data: { [key]: Buffer.from(kubeconfig.text).toString('base64') },
  };
  return { secret, spec, connection: kubeconfig.connection, newTokenSecret, warnings: [] };
}

/** An earlier token is kept, because it is the way back if the region does not trust the identity. */
async function withIdentity(
  { options, cluster }: RegionRequest,
  { account, existingToken, storedRef, build, specWith }: Setting,
  cli: CliContext,
): Promise<Access | string> {
  const rootCa = await cluster.get(CONFIG_MAPS, { ...account, name: 'kube-root-ca.crt' }, cli.signal);
  const draft = build({ ...NO_TOKEN, authority: textAt(rootCa, 'data', 'ca.crt') });
  if (typeof draft === 'string') return draft;
  const route = routeOf(draft.connection);
  // A RegionHealth is not secret, and a CA file may also contain the CA's key.
  const certificateAuthority = bundle([route.certificateAuthority]);
  const endpoint = { ...route, certificateAuthority, serviceAccount: account };
  const spec = specWith({
    ...(storedRef?.key && { key: storedRef.key }),
    endpoint: Object.fromEntries(Object.entries(endpoint).filter(([, value]) => value !== undefined)),
  });
  if (typeof spec === 'string') return spec;
  const warnings = [
    existingToken &&
      `the ServiceAccount still has a token that does not expire. Once the region is reachable, revoke it: delete Secret ${account.namespace}/${existingToken.metadata.name} in context ${options.context}, and leave token.create=false`,
    storedRef?.secretName &&
      `this region no longer uses Secret ${options.operatorNamespace}/${storedRef.secretName} in the objective cluster. Delete it once the region is reachable, or go back with --auth token`,
  ].filter((warning) => warning !== undefined);
  const connection = { ...draft.connection, digest: endpointDigest(endpoint) };
  return { secret: undefined, spec, connection, newTokenSecret: undefined, warnings };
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
  const context = {
    ...routeOf(chosen.connection),
    ...(contextAuthority && { certificateAuthority: contextAuthority }),
  };
  return ({ token, authority: clusterAuthority }) => {
    const route = chooseRoute(options, { context, stored, clusterAuthority, givenAuthority });
    const text = dump(singleContextKubeconfig(name, clusterEntry(route), { token }), { lineWidth: -1 });
    const parsed = parseKubeconfig(text, { kind: 'secret' }, clock.now());
    return parsed.kind === 'valid'
      ? { text, connection: parsed.connection }
      : `the operator's kubeconfig would be invalid (${parsed.message}): check --server, --certificate-authority and --proxy-url`;
  };
}
