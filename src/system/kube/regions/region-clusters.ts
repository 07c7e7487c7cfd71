/**
 * Maintains a client for each region by watching the RegionHealth objects and their kubeconfig Secrets. When a
 * kubeconfig is rotated, the existing client gets the new credentials, so long-running work continues. A kubeconfig
 * for a different server gets a new client. `region-access.ts` validates the kubeconfigs. For a region without a
 * Secret, each new token from `region-logins.ts` counts as a rotation.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { ClusterEndpoint } from '../../../api/v1alpha1/region-health.ts';
import { type Clock, seconds } from '../../../domain/base/time.ts';
import { knownClusterUid } from '../../../domain/executions/health/cluster-identity.ts';
import { linkAbort, onAbort } from '../../runtime/deadline.ts';
import { describeError } from '../../runtime/log.ts';
import type { RenewableCluster } from '../client/cluster-client.ts';
import type { Connection } from '../client/kubeconfig.ts';
import type { Cluster, ClusterAccess, Clusters, Informer } from '../cluster.ts';
import { REGIONS, SECRETS } from '../resource-types.ts';
import {
  expiry,
  isSameServer,
  type KubeconfigSecretRef,
  kubeconfigSecretRef,
  kubeconfigText,
  regionConnection,
  regionNotFound,
  type Unavailable,
  unavailable,
} from './region-access.ts';
import { endpointConnection, endpointOf } from './region-endpoint.ts';
import { type Login, type LoginDeps, type LoginSources, startRegionLogins } from './region-logins.ts';

export const CLOSE_GRACE = seconds(30);

/** A client, and the connection whose credentials it has. */
interface Connected {
  readonly cluster: RenewableCluster;
  readonly connection: Connection;
}

/**
 * Holds region clients whose kubeconfig was deleted, became invalid or now points to another server. Each stays open
 * for a grace period, so that calls in progress can finish and a Secret that is recreated counts as a rotation.
 * @param stopped ends every grace period
 */
function createRetiredClients({ clock, log }: RegionClustersDeps, stopped: AbortSignal) {
  const retired = new Map<Connected, AbortController>();
  const close = async (connected: Connected): Promise<void> => {
    const { cluster } = connected;
    const graceTimer = new AbortController();
    const unfollow = linkAbort(stopped, graceTimer);
    retired.set(connected, graceTimer);
    // Rejects at shutdown, or when the client is reused, in which case it is no longer in the map.
    await clock.sleep(CLOSE_GRACE, graceTimer.signal).catch(() => undefined);
    unfollow();
    if (!retired.delete(connected)) return;
    await cluster.close().catch((error: unknown) => {
      log.warn({ cluster: cluster.name, error: describeError(error) }, 'failed to close a replaced client');
    });
  };
  return {
    /** Closes the client after {@link CLOSE_GRACE} or at shutdown, unless it is reused first. */
    retire: (connected: Connected): void => void close(connected),
    /** Returns the region's retired client for the server of `connection`, with its old credentials, if still open. */
    reuse: (region: string, connection: Connection): RenewableCluster | undefined => {
      for (const [connected, graceTimer] of retired) {
        if (connected.cluster.name !== region || !isSameServer(connected.connection, connection)) continue;
        retired.delete(connected);
        graceTimer.abort(new Error('the client is in use again'));
        return connected.cluster;
      }
      return undefined;
    },
  };
}

export interface RegionClustersDeps extends LoginDeps {
  readonly objective: Cluster;
  /** The operator's namespace: the only one whose Secrets are read. */
  readonly namespace: string;
  /** Default: the operator has no identity for any region. */
  readonly loginSources?: LoginSources;
  /** Creates the client of a region. `name` is the name of the RegionHealth. */
  readonly connect: (connection: Connection, name: string) => RenewableCluster;
}

export interface RegionClusters extends Clusters {
  /** Resolves once the RegionHealths and Secrets have been listed. Until then every region is unavailable. */
  synced(signal: AbortSignal): Promise<void>;
}

interface Entry {
  /** The Secret that a connection was read from. */
  readonly secret?: KubeObject | undefined;
  readonly place?: KubeconfigSecretRef;
  readonly login?: Login | undefined;
  /** The kubeconfig or endpoint that `state` was derived from. */
  readonly text: string;
  readonly state: Unavailable | ({ readonly kind: 'connected' } & Connected);
}

interface State extends RegionClustersDeps {
  readonly entries: Map<string, Entry>;
  readonly retired: ReturnType<typeof createRetiredClients>;
  readonly secretOf: (name: string) => KubeObject | undefined;
  readonly loginOf: (region: string) => Login | undefined;
  readonly stopped: AbortSignal;
}

/** Starts watching immediately. All region clients are closed when `signal` aborts. */
export function startRegionClusters(deps: RegionClustersDeps, signal: AbortSignal): RegionClusters {
  const { objective, namespace, clock, onChange } = deps;
  const entries = new Map<string, Entry>();
  const retired = createRetiredClients(deps, signal);
  const secretOf = (name: string): KubeObject | undefined => secrets.get({ namespace, name });
  const loginOf = (region: string): Login | undefined => logins?.of(region);
  const connect: State['connect'] = (connection, name) => {
    let uid: string | undefined;
    // A client that outlives its RegionHealth, or its status, stays bound to the cluster.
    const knownUid = (): string | undefined => {
      const region = regions.get({ name });
      uid = (region && knownClusterUid(region)) ?? uid;
      return uid;
    };
    return deps.connect({ ...connection, knownUid }, name);
  };
  const state: State = { ...deps, connect, entries, retired, secretOf, loginOf, stopped: signal };
  const refresh = (name: string): void => {
    const before = entries.get(name);
    refreshEntry(state, regions.get({ name }), name);
    const after = entries.get(name);
    // Most RegionHealth updates only change the status, which does not affect access. Neither does a renewed token.
    const isRenewal =
      after?.login !== undefined && after.text === before?.text && clientOf(after) === clientOf(before);
    if (after !== before && !isRenewal) onChange(name);
  };
  const logins =
    deps.loginSources && startRegionLogins(deps.loginSources, { ...deps, onChange: refresh }, signal);
  const regions: Informer = objective.informer(REGIONS, { onChange: ({ name }) => refresh(name) }, signal);
  const secrets: Informer = objective.informer(
    SECRETS,
    { namespace, onChange: ({ name }) => regionsOf(regions, namespace, name).forEach(refresh) },
    signal,
  );
  onAbort(signal, () => closeAll(state));
  let known = false;
  const synced = async (waiting: AbortSignal): Promise<void> => {
    await Promise.all([regions.synced(waiting), secrets.synced(waiting), logins?.started(waiting)]);
    if (known) return;
    known = true;
    // Earlier callers were told that the region is unavailable, so notify them.
    for (const region of regions.list()) onChange(region.metadata.name);
  };
  // Rejects only when everything stops before the first list.
  synced(signal).catch(() => undefined);
  return {
    objective,
    synced,
    region: (name) => {
      if (!known) return NOT_KNOWN_YET;
      const region = regions.get({ name });
      if (region === undefined) return regionNotFound(name);
      // This also picks up changes that have no event, such as a certificate that has become valid.
      refreshEntry(state, region, name);
      return accessOf(entries.get(name), clock, name);
    },
  };
}

const NOT_KNOWN_YET = unavailable(
  'RegionNotFound',
  'the RegionHealths and kubeconfig Secrets of the objective cluster have not been read yet',
);

function accessOf(entry: Entry | undefined, clock: Clock, name: string): ClusterAccess {
  if (entry === undefined) return regionNotFound(name);
  const { state, place, login } = entry;
  if (state.kind === 'unavailable') return state;
  const { connection, cluster } = state;
  const available = {
    kind: 'available',
    cluster,
    credentialsEnd: connection.end,
    kubeconfigDigest: connection.digest,
    identity: login && {
      provider: login.provider,
      problem: login.kind === 'own' ? undefined : login.problem,
    },
  } as const;
  return (place && expiry(connection, place, clock.now())) ?? available;
}

/** Updates the entry of one region from its RegionHealth and Secret. */
function refreshEntry(state: State, region: KubeObject | undefined, name: string): void {
  const { entries, retired, stopped } = state;
  const before = entries.get(name);
  const next = region === undefined || stopped.aborted ? undefined : entryFor(state, region, before);
  if (next === before || (next !== undefined && sameProblem(before, next))) return;
  if (next === undefined) entries.delete(name);
  else entries.set(name, next);
  if (before?.state.kind === 'connected' && clientOf(next) !== clientOf(before)) retired.retire(before.state);
}

const clientOf = (entry: Entry | undefined): Cluster | undefined =>
  entry?.state.kind === 'connected' ? entry.state.cluster : undefined;

function sameProblem(before: Entry | undefined, next: Entry): boolean {
  return (
    before?.state.kind === 'unavailable' &&
    next.state.kind === 'unavailable' &&
    before.state.message === next.state.message
  );
}

function entryFor(state: State, region: KubeObject, before: Entry | undefined): Entry {
  const { namespace, clock, secretOf, log } = state;
  const { name } = region.metadata;
  const endpoint = endpointOf(region);
  if (endpoint !== undefined) return endpointEntry(state, name, endpoint, before);
  const place = kubeconfigSecretRef(region, namespace);
  if ('kind' in place) return { text: '', state: place };
  const secret = secretOf(place.secretName);
  if (before?.state.kind === 'connected' && before.secret === secret && before.place?.key === place.key)
    return before;
  const read = kubeconfigText(secret, place);
  if (read.kind === 'unavailable') return { place, text: '', state: read };
  // An unchanged kubeconfig keeps its client and connections.
  if (before?.place !== undefined && before.text === read.text && before.state.kind === 'connected')
    return before;
  const result = regionConnection(read.text, place, clock.now());
  if (result.kind === 'unavailable') return { place, text: read.text, state: result };
  log.info({ cluster: name, server: result.connection.host }, 'using a new kubeconfig');
  return { place, secret, text: read.text, state: connectedTo(state, result.connection, name, before) };
}

function endpointEntry(
  state: State,
  name: string,
  endpoint: ClusterEndpoint,
  before: Entry | undefined,
): Entry {
  const [login, text] = [state.loginOf(name), JSON.stringify(endpoint)];
  if (before?.text === text && before.login === login) return before;
  const result = endpointConnection(name, endpoint, login, state.clock.now());
  if (result.kind === 'unavailable') return { login, text, state: result };
  return { login, text, state: connectedTo(state, result.connection, name, before) };
}

/** Reuses the region's current or recently retired client if the server is the same, or creates a new one. */
function connectedTo(
  { connect, retired }: State,
  connection: Connection,
  name: string,
  before: Entry | undefined,
): Entry['state'] {
  const isRotated = before?.state.kind === 'connected' && isSameServer(before.state.connection, connection);
  const cluster = isRotated ? before.state.cluster : retired.reuse(name, connection);
  cluster?.renew(connection);
  return { kind: 'connected', connection, cluster: cluster ?? connect(connection, name) };
}

function regionsOf(regions: Informer, namespace: string, secretName: string): string[] {
  return regions
    .list()
    .filter((region) => {
      const place = kubeconfigSecretRef(region, namespace);
      return !('kind' in place) && place.secretName === secretName;
    })
    .map((region) => region.metadata.name);
}

function closeAll({ entries, retired }: State): void {
  for (const { state } of entries.values()) if (state.kind === 'connected') retired.retire(state);
  entries.clear();
}
