/** Passes the decision about a scenario's next capture to the capture queue. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioDeps } from '../context.ts';
import type { Run } from '../feature.ts';
import { identityOf } from '../inputs.ts';
import type { CaptureSubject } from './capture.ts';
import type { CaptureEnd } from './run-capture.ts';

/**
 * Requests or cancels the scenario's capture, and starts garbage collection after one has ended.
 * @returns the capture that has ended since the last reconcile
 */
export function scheduleCapture(run: Run, { jobs, engines }: DRScenarioDeps): CaptureEnd | undefined {
  const { key, inputs, decision } = run;
  const { effectiveSpec, capture } = decision;
  if (effectiveSpec === undefined || capture.kind === 'held') {
    jobs.captures.cancel(key);
    jobs.garbageCollection.start(key, undefined);
    // After a failover, the next capture reads from another region.
    if (capture.kind === 'held' && capture.reason === 'FailedOver') engines.forget(identityOf(inputs));
    return undefined;
  }
  const ended = jobs.captures.outcome(key);
  const { points = [], missing = [] } = ended?.capture.stored ?? {};
  const [newest] = points;
  if (newest !== undefined) {
    const listed = new Set([...points.map(({ name }) => name), ...missing]);
    jobs.garbageCollection.start(key, {
      scenario: identityOf(inputs),
      spec: effectiveSpec,
      // A capture of volumes may leave objects behind, also if it only confirms a point.
      point: newest.claimsWithData ? `${newest.name} ${ended?.capture.startedAt}` : newest.name,
      listed,
    });
  }
  if (ended === undefined && capture.kind === 'now') {
    const { deadline, length } = capture;
    jobs.captures.request(key, { ...captureSubject(run, effectiveSpec), deadline, length });
  }
  return ended;
}

function captureSubject({ inputs, decision }: Run, spec: DRScenarioSpec): CaptureSubject {
  const { candidate, accepted, acceptedGeneration } = decision;
  const { parsed } = inputs;
  const written = parsed.kind === 'valid' ? parsed.spec : undefined;
  return {
    inputs,
    spec,
    written: accepted,
    generation: acceptedGeneration,
    candidate: candidate && { spec: candidate, written, generation: parsed.generation },
  };
}
