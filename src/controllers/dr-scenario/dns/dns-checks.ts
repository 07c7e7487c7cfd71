/**
 * Queries the authoritative DNS servers in the background, to find out before a disaster whether they serve the
 * scenario's published records and whether a failover could switch them.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { minutes, seconds } from '../../../domain/base/time.ts';
import { aliasOf, needsHosts } from '../../../domain/graph/dns/classify-answers.ts';
import { type Desired, type DnsRecord, desiredOf, ttlOf } from '../../../domain/graph/dns/desired.ts';
import { dnsCondition } from '../../../domain/graph/dns/state.ts';
import { classifyDnsRecord, type DnsRecordCheck } from '../../../domain/graph/dns/switch-readiness.ts';
import type { PublishedRecord } from '../../../recovery/dns/external-dns.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import type { Decision } from '../decide.ts';
import type { Feature } from '../feature.ts';
import type { ScenarioInputs } from '../inputs.ts';
import { currentDnsState } from './dns-state.ts';

export interface DnsCheckRequest {
  /** The namespace of the scenario. */
  readonly namespace: string;
  readonly spec: DRScenarioSpec;
  readonly names: readonly PublishedRecord[];
}

type DnsChecksDeps = JobQueues & Deps<'authority' | 'resolveHost' | 'clock'>;

const READY_INTERVAL = minutes(1);
/** external-dns applies a change within a minute, and the condition should follow soon after. */
const NOT_READY_INTERVAL = seconds(10);

export const dnsCheckFeature: Feature<typeof createDnsChecks, readonly DnsRecordCheck[]> = {
  pool: { name: 'names', workers: 4 },
  create: createDnsChecks,
  start: (job, { key, inputs, decision }) => job.start(key, dnsCheckRequestOf(inputs, decision)),
  status(checkedRecords, { inputs, decision, announcements }) {
    const { effectiveSpec: spec } = decision;
    const state = spec && currentDnsState(inputs, decision, spec, { announcements, checkedRecords });
    return { fields: { ...(state && { dnsState: state.kind }) }, conditions: [state && dnsCondition(state)] };
  },
};

/** @returns undefined while no record is published, or while an execution runs its own checks */
export function dnsCheckRequestOf(
  { object, names }: ScenarioInputs,
  { effectiveSpec, running }: Pick<Decision, 'effectiveSpec' | 'running'>,
): DnsCheckRequest | undefined {
  if (effectiveSpec === undefined || running !== undefined || names.size === 0) return undefined;
  return { namespace: object.metadata.namespace ?? '', spec: effectiveSpec, names: [...names.values()] };
}

export function createDnsChecks(deps: DnsChecksDeps) {
  return createBackgroundJobs<DnsCheckRequest, readonly DnsRecordCheck[]>(deps, {
    work: (request, _last, signal) =>
      Promise.all(request.spec.dns.records.map((record) => checkRecord(record, request, deps, signal))),
    cache: {
      clock: deps.clock,
      inputKey: ({ spec, names }) => JSON.stringify([spec.dns, names]),
      refreshAfter: (checks) =>
        checks.every(({ state }) => state === 'ready') ? READY_INTERVAL : NOT_READY_INTERVAL,
      // A result from before the records were switched no longer applies.
      hidesOutdated: true,
    },
  });
}

async function checkRecord(
  record: DnsRecord,
  { namespace, spec, names }: DnsCheckRequest,
  { authority, resolveHost }: DnsChecksDeps,
  signal: AbortSignal,
): Promise<DnsRecordCheck> {
  const { hostname } = record;
  const published = names.find((name) => name.hostname === hostname);
  if (published === undefined)
    return { hostname, state: 'unclear', message: `${hostname} has not been published to external-dns yet` };
  const { targets, region, service, ttl } = published;
  const desired: Desired = { hostname, ttl: ttl ?? ttlOf(record), targets };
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
          isBalancer: record[isAtSource ? 'source' : 'recovery'].addresses === undefined,
        };
  const recovery = desiredOf(record, record.recovery.addresses ?? []);
  const next = isAtSource && recovery.kind === 'desired' ? aliasOf(recovery.desired) : undefined;
  const resource = `service/${namespace}/${service}`;
  return classifyDnsRecord({ desired, views, hosts, claims, ownership: spec.dns, resource, next });
}
