/**
 * Runs one capture of a scenario: chooses between the accepted spec and an edited one, and reports whether the edited
 * spec is usable. The capture itself is in capture-with-spec.ts.
 */

import type { DnsRecordSpec, DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between, tick } from '../../../domain/base/time.ts';
import { SPEC_REJECTION_REASONS } from '../../../domain/executions/protection/validate-spec.ts';
import { dnsSwitchProblem, recordsKeyOf } from '../../../domain/graph/dns/desired.ts';
import { encryptionProblem } from '../../../replication/points/store-checks.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import type { Deps } from '../../deps.ts';
import type { Announcement } from '../dns/dns-state.ts';
import { identityOf, newestPointOf, type ScenarioInputs } from '../inputs.ts';
import { type CaptureDeps, type CaptureSpec, captureWithSpec } from './capture-with-spec.ts';
import {
  type CaptureAttempt,
  type CaptureFindings,
  type CaptureOutcome,
  type SpecCheck,
  stateTimeOf,
} from './outcome.ts';

/** The scenario to capture, and the spec to use. */
export interface CaptureSubject extends CaptureSpec {
  readonly inputs: ScenarioInputs;
  /** The generation of `spec`. */
  readonly generation: number | undefined;
  /** An edited spec, which is accepted once a capture shows that it is usable. */
  readonly candidate?: (CaptureSpec & { readonly generation: number }) | undefined;
}

/** Captures a point, verifies it against the source, and applies retention whether or not verification passed. */
export async function capture(
  subject: CaptureSubject,
  deps: CaptureDeps,
  signal: AbortSignal,
): Promise<CaptureOutcome> {
  const [startTick, startInstant] = [deps.clock.tick(), deps.clock.now()];
  const outcome = await captureSubject(subject, deps, signal);
  // Schedule from the time of the captured state, which may precede the start, or the next capture would be late.
  const early = Math.max(0, startInstant - (stateTimeOf(outcome) ?? startInstant));
  const [startedAt, took] = [tick(startTick - early), between(startTick, deps.clock.tick())];
  const encryption = await encryptionFindings(outcome, subject, deps, signal);
  return { ...outcome, ...encryption, missing: missingOf(outcome), startedAt, took };
}

async function encryptionFindings(
  outcome: CaptureAttempt,
  subject: CaptureSubject,
  deps: CaptureDeps,
  signal: AbortSignal,
): Promise<CaptureFindings> {
  const { spec } = outcome.specCheck?.refused === undefined ? (subject.candidate ?? subject) : subject;
  const wanted = spec.replication.store.s3?.encryption?.algorithm;
  if (outcome.kind === 'failed' || wanted === undefined) return {};
  const store = deps.store(spec, identityOf(subject.inputs));
  const problem = await encryptionProblem(store, outcome.point.manifest.name, wanted, signal);
  return problem === undefined
    ? {}
    : { encryptionProblem: problem, warnings: [problem, ...(outcome.warnings ?? [])] };
}

const missingOf = (outcome: CaptureAttempt): readonly string[] | undefined =>
  outcome.missing ?? (outcome.kind === 'failed' ? undefined : outcome.point.manifest.missingNamespaces);

/** Tries the edited spec first and falls back to the accepted one, so that a bad edit costs no recovery point. */
async function captureSubject(
  { inputs, generation, candidate, ...specs }: CaptureSubject,
  deps: CaptureDeps,
  signal: AbortSignal,
): Promise<CaptureAttempt> {
  if (candidate !== undefined) {
    const tried = await captureWithSpec(inputs, candidate, deps, signal);
    const specCheck = checkSpec(tried, candidate.generation);
    if (specCheck?.refused === undefined) return { ...tried, specCheck };
    const accepted = await captureIgnoringDeletedEdges(inputs, specs, deps, signal);
    return { ...accepted, specCheck, ...(tried.missing && { missing: tried.missing }) };
  }
  const result = await captureIgnoringDeletedEdges(inputs, specs, deps, signal);
  return generation === undefined ? result : { ...result, specCheck: checkSpec(result, generation) };
}

function checkSpec(result: CaptureAttempt, generation: number): SpecCheck | undefined {
  if (result.kind !== 'failed' || result.stored !== undefined) return { generation };
  const { reason, message } = result;
  return SPEC_REJECTION_REASONS.has(reason) ? { generation, refused: { reason, message } } : undefined;
}

/**
 * Captures without the edges that refer to unknown objects, if the scenario already has a recovery point. Those objects
 * existed earlier and have been deleted, which must not stop protection of the rest.
 */
async function captureIgnoringDeletedEdges(
  inputs: ScenarioInputs,
  { spec, written = spec }: CaptureSpec,
  deps: CaptureDeps,
  signal: AbortSignal,
): Promise<CaptureAttempt> {
  const result = await captureWithSpec(inputs, { spec, written }, deps, signal);
  if (result.kind !== 'failed' || result.unknown === undefined) return result;
  if (newestPointOf(inputs) === undefined) return result;
  const { unknown, message } = result;
  const { edges } = spec.dependencies;
  const remaining = edges.filter(({ before, after }) => before !== unknown.before || after !== unknown.after);
  const reducedSpec = { ...spec, dependencies: { ...spec.dependencies, edges: remaining } };
  const retried = await captureIgnoringDeletedEdges(inputs, { spec: reducedSpec, written }, deps, signal);
  const [warning, { warnings = [], edgeWarnings = [] }] = [`${message}; the edge is ignored`, retried];
  return { ...retried, warnings: [warning, ...warnings], edgeWarnings: [warning, ...edgeWarnings] };
}

export interface CaptureEnd {
  readonly capture: CaptureOutcome;
  readonly announcements: readonly Announcement[];
}

export type RunCaptureDeps = CaptureDeps & Deps<'announcer' | 'log'>;

/**
 * Runs one replication cycle: captures and verifies a recovery point, and publishes the DNS records in parallel. Every
 * error becomes a failed outcome, so that the schedule counts the attempt and backs off.
 * Rejects only when it is aborted.
 */
export async function runCapture(
  subject: CaptureSubject,
  deps: RunCaptureDeps,
  signal: AbortSignal,
): Promise<CaptureEnd> {
  const { inputs, spec } = subject;
  const startedAt = deps.clock.tick();
  const captured = capture(subject, deps, signal).catch((error: unknown): CaptureOutcome => {
    signal.throwIfAborted();
    const message = describeError(error);
    deps.log.error(
      { scenario: inputs.object.metadata.name, error: message },
      'capture failed with an unexpected error',
    );
    return {
      kind: 'failed',
      reason: 'CaptureFailed',
      message: `internal error, see the operator's log: ${message}`,
      startedAt,
      took: between(startedAt, deps.clock.tick()),
    };
  });
  // A store that cannot be read may hold a move that these records would undo.
  if (inputs.doubt !== undefined && (await captured).kind === 'failed')
    return { capture: await captured, announcements: [] };
  const [outcome, announcements] = await Promise.all([captured, publishRecords(inputs, spec, deps, signal)]);
  return { capture: { ...outcome, dnsRecords: recordsKeyOf(spec) }, announcements };
}

/** Publishes the source addresses of every record to external-dns. Repeating this reverts outside changes. */
function publishRecords(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  deps: RunCaptureDeps,
  signal: AbortSignal,
): Promise<readonly Announcement[]> {
  const { region: regionName } = spec.source;
  const region = deps.clusters.region(regionName, identityOf(inputs));
  const scenario = identityOf(inputs);
  const publishRecord = async (record: DnsRecordSpec): Promise<Announcement> => {
    const { hostname } = record;
    const request = { scenario, record, side: 'source', regionName, region } as const;
    const result = await orError(deps.announcer.announce(request, signal), KubeError);
    return result instanceof KubeError || result.kind !== 'announced'
      ? { hostname, problem: result.message }
      : { hostname, stuck: dnsSwitchProblem(record, result.desired.targets) };
  };
  return Promise.all(spec.dns.records.map(publishRecord));
}
