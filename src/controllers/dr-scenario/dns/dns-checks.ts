/**
 * Asks the authoritative servers of a scenario's names, beside its reconciles and
 * long before a disaster, whether they answer what is announced and could be moved.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Authority } from '../../../dns/authoritative.ts';
import type { AnnouncedName } from '../../../dns/external-dns.ts';
import type { HostResolver } from '../../../dns/resolve-host.ts';
import { aliasOf } from '../../../domain/dns/alias.ts';
import { needsHosts } from '../../../domain/dns/classify-answers.ts';
import { type Desired, type DnsRecord, desiredOf } from '../../../domain/dns/desired.ts';
import { classifyName, type SeenName } from '../../../domain/dns/movable.ts';
import { type Clock, minutes, seconds } from '../../../domain/time.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { ScenarioWorld } from '../world.ts';

export interface NamesRequest {
  /** Of the scenario. */
  readonly namespace: string;
  readonly spec: DRScenarioSpec;
  readonly names: readonly AnnouncedName[];
}

/** The last look at all names of a scenario. */
export interface NamesLook {
  readonly names: readonly SeenName[];
  /** Tells looks at other answers apart. */
  readonly question: string;
}

export type NameLooks = BackgroundJobs<NamesRequest, NamesLook>;

export interface NameLooksDeps extends JobQueues {
  readonly authority: Authority;
  readonly resolveHost: HostResolver;
  readonly clock: Clock;
}

const REST = minutes(1);
/** external-dns publishes within a minute; then it is to be seen soon. */
const REST_WHILE_NOT_READY = seconds(10);

/** @returns undefined while nothing is announced, and while an execution asks by itself */
export function namesRequestOf(
  { object, names }: ScenarioWorld,
  { inForce, running }: { readonly inForce: DRScenarioSpec | undefined; readonly running: unknown },
): NamesRequest | undefined {
  if (inForce === undefined || running !== undefined || names.size === 0) return undefined;
  return { namespace: object.metadata.namespace ?? '', spec: inForce, names: [...names.values()] };
}

export function createNameLooks(deps: NameLooksDeps): NameLooks {
  const jobs = createBackgroundJobs<NamesRequest, NamesLook>({
    queue: deps.queue,
    callers: deps.callers,
    work: (request, _last, signal) => look(request, deps, signal),
    cache: {
      clock: deps.clock,
      inputKey: questionOf,
      refreshAfter: ({ names }) =>
        names.every(({ state }) => state === 'ready') ? REST : REST_WHILE_NOT_READY,
    },
  });
  return {
    ...jobs,
    start: (key, request) => {
      const last = jobs.start(key, request);
      // What was asked before a name was moved says nothing of it now.
      return request !== undefined && last?.question === questionOf(request) ? last : undefined;
    },
  };
}

const questionOf = ({ spec, names }: NamesRequest): string => JSON.stringify([spec.dns, names]);

async function look(request: NamesRequest, deps: NameLooksDeps, signal: AbortSignal): Promise<NamesLook> {
  const seen = await Promise.all(
    request.spec.dns.records.map(async (record) => {
      const name = request.names.find(({ hostname }) => hostname === record.hostname);
      return name === undefined ? [] : [await lookAt(record, name, request, deps, signal)];
    }),
  );
  return { names: seen.flat(), question: questionOf(request) };
}

async function lookAt(
  record: DnsRecord,
  { targets, region, service }: AnnouncedName,
  { namespace, spec }: NamesRequest,
  { authority, resolveHost }: NameLooksDeps,
  signal: AbortSignal,
): Promise<SeenName> {
  const { hostname, ttl } = record;
  const desired: Desired = { hostname, ttl, targets };
  const servers = spec.dns.authoritativeServers;
  const [views, claims] = await Promise.all([
    authority.ask(hostname, servers, signal),
    authority.claims(hostname, spec.dns, signal),
  ]);
  const isAtSource = region !== spec.recovery.region;
  const alias = needsHosts(desired, views) ? aliasOf(desired) : undefined;
  const hosts =
    alias === undefined
      ? undefined
      : {
          desired: { name: alias, found: await resolveHost(alias, signal) },
          left: undefined,
          before: undefined,
          isBalancer: record[isAtSource ? 'source' : 'recovery'].service !== undefined,
        };
  const recovery = desiredOf(record, record.recovery.addresses ?? []);
  const next = isAtSource && recovery.kind === 'desired' ? aliasOf(recovery.desired) : undefined;
  return classifyName({
    desired,
    views,
    hosts,
    claims,
    resource: `service/${namespace}/${service}`,
    next,
  });
}
