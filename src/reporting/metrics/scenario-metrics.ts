/** Scenario metrics: objectives, achieved values and replication. Ages are computed at scrape time. */
import type { Registry } from 'prom-client';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import type { Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Clock, elapsed, type Instant, type Millis, toSeconds } from '../../domain/base/time.ts';
import { isAhead } from '../../domain/data/points/point-age.ts';
import { lagOf } from '../../domain/data/replicators/lag.ts';
import { pvcNameFromKey, type Unprotected } from '../../domain/data/volumes/unprotected.ts';
import { writesEndOf } from '../../domain/executions/health/observed-outage.ts';
import type { RegionFacts } from '../../domain/executions/health/region-facts.ts';
import { type Copies, type Loss, lossOf, millisOf } from '../../domain/executions/protection/loss.ts';
import { collectedGauges, instruments } from './instruments.ts';

interface VolumeFacts {
  readonly unprotected: readonly Pick<Unprotected, 'claim' | 'reason'>[];
  readonly transfers: readonly Transfer[];
}

const TRANSFER_GAUGES = [
  ['antipode_volume_transfer_done_bytes', 'bytesDone', 'Bytes that a running transfer has processed.'],
  ['antipode_volume_transfer_size_bytes', 'bytesTotal', 'Bytes that a running transfer has to process.'],
  ['antipode_volume_transfer_bytes_per_second', 'bytesPerSecond', 'Recent rate of a running transfer.'],
  ['antipode_volume_transfer_remaining_seconds', 'secondsRemaining', 'Estimated time until a transfer ends.'],
] as const;

/** What is known of one scenario's protection, for the gauges; ages are computed when scraped. */
export interface ScenarioFacts {
  readonly rpo: Millis;
  readonly rto: Millis;
  /** When the newest verified recovery point last matched the source. */
  readonly currentAsOf: Instant | undefined;
  /** What a failover would start with. Undefined without a recovery point. */
  readonly copies: Copies | undefined;
  /** The region where the application runs. */
  readonly source?: RegionFacts | undefined;
  readonly lastLoss: Loss | undefined;
  readonly achievedRto: Millis | undefined;
  /** The predicted 95th percentile of a failover's time. */
  readonly predictedRto: Millis | undefined;
  /** PVCs whose data is in the newest verified point, and PVCs that would be restored empty. */
  readonly claims: { readonly copied: number; readonly missing: number };
  readonly volumes?: VolumeFacts;
  readonly replicators?: readonly ReplicatorStatus[];
  readonly lastCapture:
    | { readonly duration: Millis; readonly objects: number; readonly bytes: number }
    | undefined;
}

/** Undefined if there is no point, or its timestamp is in the future. */
function ageSeconds({ currentAsOf }: ScenarioFacts, now: Instant): number | undefined {
  const age = currentAsOf === undefined ? undefined : elapsed(currentAsOf, now);
  return age === undefined || isAhead(age) ? undefined : Math.max(0, toSeconds(age));
}

/** An unknown or unlimited time exceeds every threshold, so that alerts fire for it. */
const secondsOrInfinity = (time: Millis | undefined): number =>
  time === undefined ? Number.POSITIVE_INFINITY : toSeconds(time);

export function scenarioMetrics(registry: Registry, clock: Clock) {
  const known = new Map<string, ScenarioFacts>();
  const gauge = collectedGauges(registry, 'scenario', known);
  const addGauge = (name: string, help: string, read: (facts: ScenarioFacts) => number | undefined) =>
    gauge(name, help, [], (facts, set) => set({}, read(facts)));
  gauge(
    'antipode_rpo_seconds',
    'Recovery point objective: target; current (what a failover would lose now); achieved (what the last failover lost). +Inf if the loss is unknown, or everything in some volumes.',
    ['kind'],
    ({ rpo, copies, source, lastLoss }, set) => {
      const now = clock.now();
      const loss = copies && lossOf(copies, { endedAt: source && writesEndOf(source, now), now });
      set({ kind: 'target' }, toSeconds(rpo));
      set({ kind: 'current' }, loss && secondsOrInfinity(millisOf(loss)));
      set({ kind: 'achieved' }, lastLoss && secondsOrInfinity(millisOf(lastLoss)));
    },
  );
  gauge(
    'antipode_rto_seconds',
    'Recovery time objective: target; predicted (p95 of the next failover, from its first step); achieved by the last failover, from the Failed verdict.',
    ['kind'],
    ({ rto, achievedRto, predictedRto }, set) => {
      set({ kind: 'target' }, toSeconds(rto));
      set({ kind: 'achieved' }, achievedRto && toSeconds(achievedRto));
      set({ kind: 'predicted' }, predictedRto && toSeconds(predictedRto));
    },
  );
  addGauge(
    'antipode_loss_volumes',
    'Volumes, in PVCs or outside them, whose data a failover would lose entirely because it has no good copy.',
    ({ copies }) => copies && (copies.missing?.count ?? 0),
  );
  addGauge(
    'antipode_replication_age_seconds',
    'Time since the newest verified recovery point last matched the source.',
    (facts) => ageSeconds(facts, clock.now()),
  );
  addGauge(
    'antipode_replication_duration_seconds',
    'Duration of the last capture, verification included.',
    ({ lastCapture }) => lastCapture && toSeconds(lastCapture.duration),
  );
  addGauge(
    'antipode_replication_objects',
    'Objects in the newest recovery point.',
    ({ lastCapture }) => lastCapture?.objects,
  );
  addGauge(
    'antipode_replication_bytes',
    'Size of the newest recovery point.',
    ({ lastCapture }) => lastCapture?.bytes,
  );
  gauge(
    'antipode_volume_claims',
    'PVCs with data, by whether it is in the newest verified recovery point. Excluded PVCs are not counted.',
    ['data'],
    ({ claims }, set) => {
      set({ data: 'copied' }, claims.copied);
      set({ data: 'missing' }, claims.missing);
    },
  );
  gauge(
    'antipode_volume_unprotected',
    '1 for each PVC that has a copy in the recovery point but does not count as protected.',
    ['pvc', 'reason'],
    ({ volumes }, set) => {
      for (const { claim: pvc, reason } of volumes?.unprotected ?? []) set({ pvc, reason }, 1);
    },
  );
  for (const [name, field, help] of TRANSFER_GAUGES)
    gauge(name, help, ['pvc', 'operation'], ({ volumes }, set) => {
      for (const { claim, operation, [field]: value } of volumes?.transfers ?? [])
        set({ pvc: pvcNameFromKey(claim), operation }, value);
    });
  const lagHelp = 'Lag of each replicator. +Inf while it is unknown.';
  gauge('antipode_replicator_lag_seconds', lagHelp, ['replicator', 'method'], ({ replicators = [] }, set) => {
    for (const one of replicators)
      set({ replicator: one.name, method: one.method }, secondsOrInfinity(lagOf(one, clock.now())));
  });
  const captures = instruments(registry).counter('antipode_replication_total', 'Captures by result.', [
    'scenario',
    'result',
  ]);
  return {
    scenario: (scenario: string, facts: ScenarioFacts): void => void known.set(scenario, facts),
    forgetScenario: (scenario: string) => void known.delete(scenario),
    capture: (scenario: string, result: 'succeeded' | 'unchanged' | 'failed') =>
      captures.inc({ scenario, result }),
  };
}
