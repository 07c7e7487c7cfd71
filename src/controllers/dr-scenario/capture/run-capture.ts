/**
 * Runs one replication cycle: captures and verifies a recovery point, and publishes the DNS records in parallel. Every
 * error becomes a failed outcome, so that the schedule counts the attempt and backs off.
 */

import type { DnsRecordSpec, DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { between } from '../../../domain/base/time.ts';
import { dnsSwitchProblem, recordsKeyOf } from '../../../domain/graph/dns/desired.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { describeError } from '../../../system/runtime/log.ts';
import type { Deps } from '../../deps.ts';
import type { Announcement } from '../dns/dns-state.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';
import { type CaptureSubject, capture } from './capture.ts';
import type { CaptureDeps } from './capture-with-spec.ts';
import type { CaptureOutcome } from './outcome.ts';

export interface CaptureEnd {
  readonly capture: CaptureOutcome;
  readonly announcements: readonly Announcement[];
}

export type RunCaptureDeps = CaptureDeps & Deps<'announcer' | 'log'>;

/** Rejects only when it is aborted. */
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
    try {
      const request = { scenario, record, side: 'source', regionName, region } as const;
      const result = await deps.announcer.announce(request, signal);
      return result.kind === 'announced'
        ? { hostname, stuck: dnsSwitchProblem(record, result.desired.targets) }
        : { hostname, problem: result.message };
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      return { hostname, problem: error.message };
    }
  };
  return Promise.all(spec.dns.records.map(publishRecord));
}
