/** Gathers the facts for the choice between snapshots and direct reads, and records its result in the point. */
import { type Instant, type Millis, parseDuration, seconds } from '../../domain/base/time.ts';
import { isCopiedAsBlocks } from '../../domain/data/mover/block-copy.ts';
import { snapshotFor } from '../../domain/data/volumes/strategy.ts';
import {
  afterSnapshots,
  chooseReading,
  obstacleOf,
  whyNotEquivalent,
} from '../../domain/executions/protection/slow-snapshots.ts';
import type { PointVolume, SlowSnapshots } from '../../domain/objects/point-format/point.ts';
import type { Database } from '../databases/find-databases.ts';
import { hasCaptureHooks } from '../hooks/hook-order.ts';
import type { Choices } from './choose/choose.ts';
import type { FactsRequest } from './choose/facts.ts';
import type { Problems } from './methods/method.ts';

export interface ReadingRequest extends Pick<FactsRequest, 'spec' | 'regions' | 'previous' | 'copiedBefore'> {
  readonly directFailure?: string | undefined;
}

export interface Reading {
  readonly state: SlowSnapshots;
  /** The keys of the PVCs that get a snapshot unless `state.isAvoided` is set. */
  readonly claims: readonly string[];
  /** Nothing would keep the mover from reading them directly. */
  readonly isAvoidable: boolean;
}

export function planReading(
  choices: Choices,
  databases: readonly Database[],
  { spec, regions, previous = [], copiedBefore, directFailure }: ReadingRequest,
  now: Instant,
): Reading {
  const { hooks, volumes } = spec.replication;
  const known = new Map(
    previous.filter(({ claim }) => copiedBefore.has(claim)).map((one) => [one.claim, one]),
  );
  const last = [...known.values()].find(({ slowSnapshots }) => slowSnapshots !== undefined)?.slowSnapshots;
  const pvcs = [...choices]
    .filter(([, { choice }]) => snapshotFor(choice) !== undefined)
    .map(([claim, { choice, surveyed }]) => ({
      claim,
      isMountable:
        choice.kind === 'mover' &&
        surveyed.facts.isHeldExclusively !== true &&
        !isCopiedAsBlocks(surveyed.claim, volumes),
      users: surveyed.users,
      // The scenario's own interval replaces the driver's, and also applies without snapshots.
      minInterval: parseDuration(
        volumes.minSnapshotInterval ? '' : (surveyed.properties.minSnapshotInterval ?? ''),
      ),
      files: known.get(claim)?.restic?.sample?.files,
      bytes: known.get(claim)?.restic?.bytes,
    }));
  const facts = { databases, spec, hasHooks: hasCaptureHooks(hooks), last, failure: directFailure, now };
  const all = { ...facts, pvcs: regions.isSourceFenced === true ? [] : pvcs };
  const state = chooseReading(all);
  const isAvoidable = state.message === undefined && obstacleOf(all) === undefined;
  return { state, claims: all.pvcs.map(({ claim }) => claim), isAvoidable };
}

export const directClaims = ({ state, claims }: Reading): readonly string[] =>
  state.isAvoided ? claims : [];

/** Returns why direct reads must be repeated from snapshots. */
export const directProblems = (
  volumes: readonly PointVolume[],
  { reading, spec }: { readonly reading: Reading } & Pick<ReadingRequest, 'spec'>,
): Problems =>
  new Map(
    volumes.flatMap((volume) => {
      const problem = directClaims(reading).includes(volume.claim)
        ? whyNotEquivalent(volume, spec)
        : undefined;
      return problem === undefined ? [] : [[volume.claim, problem]];
    }),
  );

const NOTABLE_WAIT = seconds(5);

/** Records the wait for the snapshots, and passes the state on to the next capture. */
export function withReading(
  volumes: readonly PointVolume[],
  times: Readonly<Record<'took' | 'waited', Millis>>,
  { reading, spec }: { readonly reading: Reading } & Pick<ReadingRequest, 'spec'>,
): readonly PointVolume[] {
  const taken = new Set(reading.state.isAvoided ? [] : reading.claims);
  const copies = volumes.filter(({ claim, restic }) => taken.has(claim) && restic !== undefined);
  const isTypical =
    copies.length > 0 && copies.every((one) => one.restic?.millis !== undefined && !one.copyError);
  const after = afterSnapshots(reading.state, times, spec);
  const isEnding = (reading.isAvoidable && copies.length > 0 && after.measured !== undefined) || undefined;
  const state = { ...(isTypical ? after : reading.state), isEnding };
  const wait = times.waited >= NOTABLE_WAIT && { snapshotMillis: Math.round(times.waited) };
  const isNoteworthy = (state.measured ?? state.message ?? isEnding) !== undefined;
  return volumes.map(({ slowSnapshots: _state, snapshotMillis: _wait, ...volume }) => ({
    ...volume,
    ...(taken.has(volume.claim) && !volume.copyError && wait),
    ...(isNoteworthy && volume.restic && { slowSnapshots: state }),
  }));
}
