/**
 * The operator's side of each region's fence agent. It renews the agent's Secret, and pings the agent through the bucket:
 * rarely while the region is healthy, and often while it is not, because a failover then relies on the answer.
 */
import type { AgentConfig } from '../../api/fence-agent.ts';
import { type Fields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { storedExecution } from '../../api/v1alpha1/stored.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { between, minutes, seconds, type Tick } from '../../domain/base/time.ts';
import { MAX_AGENT_SILENCE } from '../../domain/executions/fencing/orders.ts';
import { oldestRegionOf } from '../../domain/executions/health/cluster-identity.ts';
import { AGENT_SECRET } from '../../domain/objects/own-names.ts';
import { withBucketFields } from '../../domain/objects/point-format/store-url.ts';
import {
  agentKey,
  agentScope,
  findAgent,
  mailboxOf,
  newToken,
} from '../../recovery/fencing/agent-mailbox.ts';
import type { Clusters } from '../../system/kube/cluster.ts';
import { after, done, type Reconcile } from '../../system/kube/controller/reconciler.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import type { Random } from '../../system/runtime/backoff.ts';
import { regionCredentials } from '../../system/store/region-credentials.ts';
import { asSecretData, type SecretReader } from '../../system/store/secrets.ts';
import { requiredKey, type Store } from '../../system/store/store.ts';
import type { Stores } from '../../system/store/stores.ts';
import type { Deps } from '../deps.ts';
import { answerWithin } from '../optional-read.ts';
import { type Update, update } from '../region-health/access-conditions.ts';

export interface SupervisorDeps extends Deps<'watched' | 'clock' | 'agentStore' | 'agentPings'> {
  readonly clusters: Pick<Clusters, 'region'>;
  readonly place: StoreSpec | undefined;
  readonly stores: Pick<Stores, 'at'>;
  readonly secrets: SecretReader;
  readonly random: Random;
  /** The `SelfFencing` condition by region, which the RegionHealth's reconciler publishes. */
  readonly conditions: Map<string, Update>;
}

interface Contact {
  hasBucketKey?: boolean;
  /** Forgotten when the region is unreachable, so that its return voids all orders at once. */
  renewed?: Readonly<{ cluster: string; config: string; at: Tick; readAt: Tick }> | undefined;
  ping?: Readonly<{ nonce: string; at: Tick; isTroubled: boolean; isAnswered: boolean }> | undefined;
}

const RENEWAL_INTERVAL = minutes(10);
/** A GitOps tool may empty the Secret, and a restore of etcd brings an earlier one back. */
const SECRET_CHECK_INTERVAL = minutes(1);
/** The credentials must outlast a lost operator. A store shortens this to its own limit. */
const CREDENTIALS_LIFE = minutes(7 * 24 * 60);
const TROUBLED_PING_INTERVAL = seconds(30);
const INTERVAL = seconds(3);
const RETRY_DELAY = seconds(15);
const TIMEOUT = seconds(10);

const SELF_FENCING = 'SelfFencing';
const lacking = (reason: RegionHealthReason, why: string) => update(SELF_FENCING, 'False', reason, why);
const NO_BUCKET = lacking('NoBucket', 'the installation has no bucket for fence orders');
const MISSING = lacking('AgentMissing', 'the region has no fence agent');
const SILENT = lacking('AgentUnresponsive', 'the fence agent does not answer through the bucket');
const NO_KEY = lacking('AgentUnchecked', 'the fence agent needs a key: set volumes.mover.credentialsSecret');
const WATCHING = update(SELF_FENCING, 'True', 'AgentWatching', 'the fence agent answers through the bucket');
const EXPOSED = `${WATCHING.message}, but the region has the bucket's key, which can delete all recovery points`;

/** The region that a running failover leaves, or else an empty string. */
export function failoverSource(execution: KubeObject): string {
  const { spec, status } = storedExecution(execution);
  return (spec?.kind === 'Failover' && status?.phase === 'Running' && status.plan?.sourceRegion) || '';
}

/** The reconciler's keys are region names. */
export function agentSupervisor(deps: SupervisorDeps): Reconcile {
  const contacts = new Map<string, Contact>();
  return async ({ name }, signal) => {
    const { agentStore: store, conditions } = deps;
    const health = deps.watched.regions().find(({ metadata }) => metadata.name === name);
    if (health === undefined) {
      for (const known of [contacts, conditions]) known.delete(name);
      return done;
    }
    if (store === undefined) {
      conditions.set(name, NO_BUCKET);
      return done;
    }
    const contact = contacts.getOrInsert(name, {});
    const answer = await answerWithin(deps.clock, TIMEOUT, signal, (bounded) =>
      check(health, contact, { ...deps, store }, bounded),
    );
    const found =
      answer.kind === 'failed'
        ? update(SELF_FENCING, 'Unknown', 'AgentUnchecked', `cannot check the fence agent: ${answer.problem}`)
        : answer.value;
    if (found !== undefined) conditions.set(name, found);
    return after(found === undefined || found.status === 'True' ? INTERVAL : RETRY_DELAY);
  };
}

type CheckDeps = SupervisorDeps & { readonly store: Store };

/** @returns undefined if nothing new is known. @throws KubeError, StoreError */
async function check(
  health: KubeObject,
  contact: Contact,
  deps: CheckDeps,
  signal: AbortSignal,
): Promise<Update | undefined> {
  const { clock, store } = deps;
  const { name: region } = health.metadata;
  const { status } = parseResource(health, regionHealthKind);
  const { clusterUid: cluster, verdict } = status;
  if (status.absent) return MISSING;
  if (cluster === undefined) return undefined;
  const owner = oldestRegionOf(cluster, deps.watched.regions());
  if (owner !== region)
    return lacking('AgentUnchecked', `the cluster's fence agent serves ${owner}: use that region instead`);
  const access = deps.clusters.region(region);
  const isReachable =
    findCondition(status.conditions, 'Reachable')?.status === 'True' && status.otherClusterUid === undefined;
  const ageOf = (tick: Tick): number => between(tick, clock.tick());
  const { renewed } = contact;
  if (!isReachable || access.kind === 'unavailable') contact.renewed = undefined;
  else if (renewed?.cluster !== cluster || ageOf(renewed.readAt) >= SECRET_CHECK_INTERVAL) {
    const secret = await access.cluster.get(SECRETS, AGENT_SECRET, signal);
    if (secret === undefined) return MISSING;
    const [stored, at] = [textAt(secret, 'data', 'config'), clock.tick()];
    if (renewed?.cluster === cluster && renewed.config === stored && ageOf(renewed.at) < RENEWAL_INTERVAL)
      contact.renewed = { ...renewed, readAt: at };
    else {
      const { config: wanted, hasBucketKey = false } = await configFor(region, cluster, deps, signal);
      contact.hasBucketKey = hasBucketKey;
      const config = wanted ? Buffer.from(JSON.stringify(wanted)).toString('base64') : null;
      if (config ?? stored)
        await access.cluster.mergePatch(SECRETS, AGENT_SECRET, { data: { config } }, signal);
      if (config === null) return NO_KEY;
      [contact.ping, contact.renewed] = [undefined, { cluster, config, at, readAt: at }];
    }
  }
  // An API server can outlive the nodes, and with them the agent.
  const isLeft = deps.watched.executions().some((one) => failoverSource(one) === region);
  const isTroubled = contact.renewed === undefined || verdict !== 'Healthy' || isLeft;
  const { ping: last } = contact;
  const isOld = last?.isTroubled !== isTroubled || (isTroubled && ageOf(last.at) >= TROUBLED_PING_INTERVAL);
  const watching = contact.hasBucketKey
    ? update(SELF_FENCING, 'True', 'BucketKeyInRegion', EXPOSED)
    : WATCHING;
  if (last?.isAnswered && !isOld) return watching;
  const ping =
    last === undefined || last.isAnswered ? { nonce: newToken(deps.random), at: clock.tick() } : last;
  const agent = await findAgent(store, cluster, signal);
  const isAnswered = agent?.report.echo === ping.nonce;
  // A region that is cut off keeps its key. `antipode recover` may have replaced an unanswered ping.
  const key = agentKey(await requiredKey(store, signal), cluster);
  const mailbox = (contact.renewed === undefined && agent?.mailbox) || mailboxOf(store, cluster, key);
  if (!isAnswered) await mailbox.ping(ping.nonce, signal);
  if (ping !== last) deps.agentPings.set(cluster, { at: clock.tick(), earlierEcho: agent?.report.echo });
  contact.ping = { ...ping, isTroubled, isAnswered };
  if (isAnswered) return watching;
  return ageOf(ping.at) > MAX_AGENT_SILENCE ? SILENT : undefined;
}

/** The keys for the installation's bucket that this region's movers get. Undefined stands for the operator's own. */
const moverKeysIn = (region: string, { watched, stores, store }: CheckDeps): (string | undefined)[] =>
  watched.scenarios().flatMap((one) => {
    const { acceptedSpec: spec, volumes } = parseResource(one, drScenarioKind).status;
    if (spec?.source.region !== region && spec?.recovery.region !== region) return [];
    if (stores.at(spec.replication.store) !== store) return [];
    const name = spec.replication.volumes.mover?.credentialsSecret;
    return name !== undefined || volumes?.some(({ strategy }) => strategy === 'Mover') ? [name] : [];
  });

/** @returns no config if the agent would be the first in its region to get the operator's key. @throws KubeError, StoreError */
async function configFor(
  region: string,
  cluster: string,
  deps: CheckDeps,
  signal: AbortSignal,
): Promise<{ readonly config?: AgentConfig; readonly hasBucketKey?: boolean }> {
  const { store, secrets, place = {} } = deps;
  const { s3 } = place;
  const { credentialsSecret } = s3 ?? place.azure ?? place.gcs ?? {};
  // One scenario that names a missing Secret must not leave the whole region without an agent.
  const moverKeys: (string | undefined)[] = [];
  for (const name of new Set(moverKeysIn(region, deps)))
    if (name === undefined || (await secrets(name, signal)) !== undefined) moverKeys.push(name);
  const isOwn = (name = credentialsSecret): boolean => name === credentialsSecret;
  const secondKey = moverKeys.find((name) => !isOwn(name));
  const read = async (name: string | undefined, ...keys: string[]): Promise<Fields | undefined> => {
    const data = name && (await secrets(name, signal));
    return name ? Object.fromEntries(keys.map((key) => [key, textAt(data, key)])) : undefined;
  };
  const request = { scope: agentScope(cluster), life: CREDENTIALS_LIFE };
  const { credentials: issued, expiresAt } = s3
    ? await regionCredentials({ store, s3, secrets, secondKey }, request, signal)
    : {};
  // Only some movers may have a second key. The others get the operator's, unless the store issues sessions.
  const issue = async (bounded: AbortSignal) => store.issue?.(request, bounded);
  const isMixed = secondKey !== undefined && moverKeys.some(isOwn);
  const trial = isMixed ? await answerWithin(deps.clock, INTERVAL, signal, issue) : undefined;
  const isShared = trial?.kind === 'answered' ? typeof trial.value !== 'object' : secondKey === undefined;
  const hasBucketKey = credentialsSecret !== undefined && expiresAt === undefined && isShared;
  if (hasBucketKey && moverKeys.length === 0) return {};
  const credentials = s3
    ? issued && asSecretData(issued)
    : await read(secondKey ?? credentialsSecret, 'accountKey', 'accessToken', 'serviceAccountKey');
  const named = { credentialsSecret: credentials && 'agent', ...(s3?.caSecret && { caSecret: 'agent' }) };
  const config = {
    region,
    cluster,
    term: newToken(deps.random),
    key: agentKey(await requiredKey(store, signal), cluster),
    store: withBucketFields(place, named),
    secrets: { agent: { ...credentials, ...(await read(s3?.caSecret, 'ca.crt')) } },
  };
  return { config, hasBucketKey };
}
