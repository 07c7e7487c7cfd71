/**
 * The operator's side of each region's fence agent. It renews the agent's Secret, and pings the agent through the bucket:
 * rarely while the region is reachable, and often while it is not, because a failover then relies on the answer.
 */
import type { AgentConfig } from '../../api/fence-agent.ts';
import { type Fields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { between, minutes, seconds, type Tick } from '../../domain/base/time.ts';
import { MAX_AGENT_SILENCE } from '../../domain/executions/fencing/orders.ts';
import { AGENT_SECRET } from '../../domain/objects/own-names.ts';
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
import type { SecretReader } from '../../system/store/secrets.ts';
import { requiredKey, type Store } from '../../system/store/store.ts';
import type { Deps } from '../deps.ts';
import { answerWithin } from '../optional-read.ts';
import { type Update, update } from '../region-health/access-conditions.ts';

export interface SupervisorDeps extends Deps<'watched' | 'clock' | 'agentStore'> {
  readonly clusters: Pick<Clusters, 'region'>;
  readonly place: StoreSpec | undefined;
  readonly secrets: SecretReader;
  readonly random: Random;
  /** The `SelfFencing` condition by region, which the RegionHealth's reconciler publishes. */
  readonly conditions: Map<string, Update>;
}

interface Contact {
  /** Forgotten when the region is unreachable, so that its return voids all orders at once. */
  renewedAt?: Tick | undefined;
  ping?: { readonly nonce: string; readonly at: Tick; readonly isAnswered?: true } | undefined;
}

const RENEWAL_INTERVAL = minutes(10);
/** The credentials must outlast a lost operator. A store shortens this to its own limit. */
const CREDENTIALS_LIFE = minutes(7 * 24 * 60);
const CUT_OFF_PING_INTERVAL = seconds(30);
const INTERVAL = seconds(3);
const RETRY_DELAY = seconds(15);
const TIMEOUT = seconds(10);

const SELF_FENCING = 'SelfFencing';
const NO_BUCKET = update(
  SELF_FENCING,
  'False',
  'NoBucket',
  'the installation has no bucket for fence orders',
);
const MISSING = update(SELF_FENCING, 'False', 'AgentMissing', 'the region has no fence agent');
const SILENT = update(
  SELF_FENCING,
  'False',
  'AgentSilent',
  'the fence agent does not answer through the bucket',
);
const WATCHING = update(SELF_FENCING, 'True', 'AgentWatching', 'the fence agent answers through the bucket');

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
    return after(found === undefined || found === WATCHING ? INTERVAL : RETRY_DELAY);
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
  const { clusterUid: cluster, otherClusterUid, conditions } = parseResource(health, regionHealthKind).status;
  if (cluster === undefined) return undefined;
  const access = deps.clusters.region(region);
  const isReachable =
    findCondition(conditions, 'Reachable')?.status === 'True' && otherClusterUid === undefined;
  const ageOf = (tick: Tick | undefined): number =>
    tick === undefined ? Infinity : between(tick, clock.tick());
  if (!isReachable || access.kind === 'unavailable') {
    const isNews = contact.renewedAt !== undefined || contact.ping === undefined;
    const isDue = contact.ping?.isAnswered && ageOf(contact.ping.at) >= CUT_OFF_PING_INTERVAL;
    if (isNews || isDue) [contact.ping, contact.renewedAt] = [undefined, undefined];
  } else if (ageOf(contact.renewedAt) >= RENEWAL_INTERVAL) {
    if ((await access.cluster.get(SECRETS, AGENT_SECRET, signal)) === undefined) return MISSING;
    const config = Buffer.from(JSON.stringify(await configFor(region, cluster, deps, signal))).toString(
      'base64',
    );
    await access.cluster.mergePatch(SECRETS, AGENT_SECRET, { data: { config } }, signal);
    [contact.ping, contact.renewedAt] = [undefined, clock.tick()];
  }
  if (contact.ping?.isAnswered) return WATCHING;
  const agent = await findAgent(store, cluster, signal);
  if (contact.ping === undefined) {
    const key = agentKey(await requiredKey(store, signal), cluster);
    const mailbox = (contact.renewedAt === undefined && agent?.mailbox) || mailboxOf(store, cluster, key);
    const nonce = newToken(deps.random);
    await mailbox.ping(nonce, signal);
    contact.ping = { nonce, at: clock.tick() };
  }
  if (agent?.report.echo !== contact.ping.nonce)
    return ageOf(contact.ping.at) > MAX_AGENT_SILENCE ? SILENT : undefined;
  contact.ping = { ...contact.ping, isAnswered: true };
  return WATCHING;
}

/** A region that a user has given a second key for the movers never gets the operator's own. */
const secondKeyFor = (region: string, { watched }: CheckDeps): string | undefined =>
  watched
    .scenarios()
    .filter((one) =>
      ['source', 'recovery'].some((side) => textAt(one, ...ACCEPTED, side, 'region') === region),
    )
    .map((one) => textAt(one, ...ACCEPTED, 'replication', 'volumes', 'mover', 'credentialsSecret'))
    .find((name) => name !== undefined);
const ACCEPTED = ['status', 'acceptedSpec'] as const;

/** @throws KubeError, StoreError */
async function configFor(
  region: string,
  cluster: string,
  deps: CheckDeps,
  signal: AbortSignal,
): Promise<AgentConfig> {
  const { store, secrets, place = {} } = deps;
  const { s3 } = place;
  const { credentialsSecret } = s3 ?? place.azure ?? place.gcs ?? {};
  const secondKey = secondKeyFor(region, deps);
  const read = async (name: string | undefined): Promise<Fields | undefined> =>
    name === undefined ? undefined : secrets(name, signal);
  const request = { scope: agentScope(cluster), life: CREDENTIALS_LIFE };
  const issued =
    s3 && (await regionCredentials({ store, s3, secrets, secondKey }, request, signal)).credentials;
  const credentials = s3
    ? issued && Object.fromEntries(Object.entries(issued).map(([field, text]) => [field, btoa(String(text))]))
    : await read(secondKey ?? credentialsSecret);
  const ca = (await read(s3?.caSecret))?.['ca.crt'];
  const named = { credentialsSecret: credentials && 'agent' };
  return {
    region,
    cluster,
    term: newToken(deps.random),
    key: agentKey(await requiredKey(store, signal), cluster),
    store: s3
      ? { s3: { ...s3, ...named, caSecret: s3.caSecret && 'agent' } }
      : { azure: place.azure && { ...place.azure, ...named }, gcs: place.gcs && { ...place.gcs, ...named } },
    secrets: { agent: { ...credentials, 'ca.crt': ca } },
  };
}
