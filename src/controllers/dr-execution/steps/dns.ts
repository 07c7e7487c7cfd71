/** The DNS step. It publishes the recovery region's record, then polls the authoritative servers for it. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, type Millis, seconds } from '../../../domain/base/time.ts';
import type { AddressCheck } from '../../../domain/graph/dns/address-check.ts';
import {
  addressesServed,
  aliasOf,
  answerOf,
  classifyAnswers,
  type Hosts,
  needsHosts,
} from '../../../domain/graph/dns/classify-answers.ts';
import { type Desired, type DnsRecord, desiredOf } from '../../../domain/graph/dns/desired.ts';
import { explainUnswitchedRecord } from '../../../domain/graph/dns/switch-readiness.ts';
import { type ExecutionPlan, hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { checkAddresses } from '../../../recovery/dns/check-addresses.ts';
import { listPublishedRecords } from '../../../recovery/dns/external-dns.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { type StepState, stepState } from '../cache.ts';
import type { ExecutionDeps } from '../deps.ts';
import { scenarioIdentity } from '../gather.ts';
import type { StepActions, StepContext } from './step.ts';

/**
 * How long to wait for an unreachable server, when all others agree, before finishing with a warning.
 * Name servers in a failed region must not delay recovery.
 */
const UNREACHABLE_SERVER_TIMEOUT = seconds(15);
/** external-dns needs about five seconds for a change. After this long, the step diagnoses the delay. */
const EXPLAIN_AFTER = seconds(10);
/** No change is served sooner than this after it is published, given the latency of external-dns and the provider. */
const MIN_PROPAGATION_TIME = seconds(5);

export const dns: StepActions = {
  act: (context, signal) => {
    const { step, world, deps, cache, age } = context;
    const { plan, acceptedSpec: spec, execution } = world;
    const scenario = { namespace: execution.namespace, name: execution.spec.scenario };
    const hostname = subjectOf(step);
    const state = stepState(cache, step);
    const tried = switchDnsRecord(hostname, step, { scenario, spec, plan, deps, state, age }, signal);
    return hasTrait(plan, 'canRollBack') && step.appliedAt === undefined
      ? unlessSwitched(tried, context, signal)
      : tried;
  },
  where: () => 'DNS',
};

export interface SwitchContext {
  readonly scenario: ScenarioName;
  readonly spec: DRScenarioSpec;
  readonly plan: ExecutionPlan;
  readonly deps: Pick<
    ExecutionDeps,
    'announcer' | 'authority' | 'clusters' | 'clock' | 'resolveHost' | 'replicatorServices'
  >;
  readonly state: Pick<StepState, 'servedBefore'>;
  /** How long the step has been running. */
  readonly age: Millis;
}

/**
 * Publishes the record on every check. That writes only if the Service differs, so it also reverts external edits.
 * Addresses come from the currently accepted spec, so a correction during the failover takes effect.
 */
export async function switchDnsRecord(
  hostname: string,
  step: StepStatus,
  context: SwitchContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { scenario, spec, plan, deps, state, age } = context;
  const record = spec.dns.records.find((candidate) => candidate.hostname === hostname);
  if (record === undefined)
    return { kind: 'failed', message: `${hostname} is no longer in the scenario's spec.dns.records` };
  const region = deps.clusters.region(plan.recoveryRegion);
  const allowedUrls = deps.replicatorServices.allowedUrls(scenario.namespace);
  const check = (checks: readonly AddressCheck[]) =>
    checkAddresses(checks, { ...deps.replicatorServices, allowedUrls, clock: deps.clock }, signal);
  const published = await deps.announcer.announce(
    { scenario, record, side: 'recovery', regionName: plan.recoveryRegion, region, check },
    signal,
  );
  const unfinished = step.appliedAt === undefined ? 'applied' : 'waiting';
  if (published.kind === 'refused') return { kind: 'failed', message: published.message };
  if (published.kind === 'waiting')
    return { kind: step.appliedAt === undefined ? 'blocked' : 'waiting', message: published.message };
  const servers = spec.dns.authoritativeServers;
  const queriedAt = deps.clock.tick();
  const views = await deps.authority.ask(hostname, servers, signal);
  const isPreviousAnswer =
    published.isChanged && between(queriedAt, deps.clock.tick()) < MIN_PROPAGATION_TIME;
  // Only the first answer counts, because the new record may already be served when it is published again.
  if (isPreviousAnswer) state.servedBefore ??= addressesServed(views);
  const { desired, resource } = published;
  const hosts = needsHosts(desired, views) ? await hostsOf(desired, record, context, signal) : undefined;
  const classification = classifyAnswers(desired, views, hosts);
  if (classification.kind === 'matches') return { kind: 'done', message: classification.message };
  if (classification.kind === 'partial') {
    return age < UNREACHABLE_SERVER_TIMEOUT
      ? { kind: unfinished, message: classification.message }
      : { kind: 'done', message: `warning: ${classification.message}` };
  }
  if (age < EXPLAIN_AFTER) return { kind: unfinished, message: classification.message };
  const claims = await deps.authority.claims(hostname, spec.dns, signal);
  const why = explainUnswitchedRecord(claims, resource, answerOf(views));
  return { kind: unfinished, message: `${classification.message}; ${why}` };
}

/** Resolves the alias targets of both regions. Returns undefined if the desired target is not a hostname. */
async function hostsOf(
  desired: Desired,
  record: DnsRecord,
  { deps, state }: SwitchContext,
  signal: AbortSignal,
): Promise<Hosts | undefined> {
  const alias = aliasOf(desired);
  if (alias === undefined) return undefined;
  const source = desiredOf(record, record.source.addresses ?? []);
  const before = source.kind === 'desired' ? aliasOf(source.desired) : undefined;
  const hostOf = async (name: string) => ({ name, found: await deps.resolveHost(name, signal) });
  const [host, left] = await Promise.all([
    hostOf(alias),
    before === undefined || before === alias ? undefined : hostOf(before),
  ]);
  const isBalancer = record.recovery.addresses === undefined;
  return { desired: host, left, before: state.servedBefore, isBalancer };
}

/**
 * Returns the attempt's result, but reports a failure as `applied` if the record is or may be switched. An earlier
 * attempt may have switched it without updating the journal, and a rollback would then fence the region that
 * receives traffic.
 */
async function unlessSwitched(
  attempt: Promise<Observation>,
  { step, world: { execution, plan }, deps }: StepContext,
  signal: AbortSignal,
): Promise<Observation> {
  const observation = await attempt.catch(reportErrorAs('blocked'));
  if (observation.kind !== 'blocked' && observation.kind !== 'failed') return observation;
  return listPublishedRecords(deps.objective, scenarioIdentity(execution, plan), signal).then(
    (names): Observation =>
      names.some((name) => name.hostname === subjectOf(step) && name.region === plan.recoveryRegion)
        ? { ...observation, kind: 'applied' }
        : observation,
    reportErrorAs('applied'),
  );
}

const reportErrorAs =
  (kind: 'blocked' | 'applied') =>
  (error: unknown): Observation => {
    if (!(error instanceof KubeError)) throw error;
    return { kind, message: error.message };
  };
