/**
 * The unconfirmed losses in a source, as `status.vanished` records them: one for each PVC, and one for the objects.
 * Each names the last point before it, and is confirmed on that point. Pure.
 */
import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_VOLUME_FINDINGS, type PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { uniqueBy } from '../../base/alike.ts';
import { firstFew } from '../../base/first-few.ts';
import { massDeletionMarker } from '../../objects/point-format/stored-text.ts';
import { pvcNameFromKey } from '../volumes/unprotected.ts';
import { wasVerified } from './point-data.ts';

type State = DRScenarioStatus['vanished'];

export interface Loss {
  /** The PVC's refKey. Absent for a loss of objects. */
  readonly claim?: string | undefined;
  /** The last point before the loss. */
  readonly point: string;
  readonly message: string;
  /** Later points cannot show that the data is back. */
  readonly needsConfirmation?: true | undefined;
}

/** The sequence number of the oldest point that a PVC, or without one the objects, are still compared with. */
export interface Baseline {
  readonly claim?: string | undefined;
  readonly sequence: number;
}

/** What comparing one new point with the earlier ones has shown. */
export interface Judgement {
  readonly sequence: number;
  /** The losses that were open when its capture started, and still are. */
  readonly remaining: readonly Loss[];
  readonly found: readonly Loss[];
  readonly baselines: readonly Baseline[];
}

export const lossesIn = (judgement: Judgement | undefined): readonly Loss[] =>
  judgement === undefined ? [] : [...judgement.remaining, ...judgement.found];

export function openLosses(state: State): readonly Loss[] {
  if (state?.point === undefined) return [];
  const { point, message = point, needsConfirmation, objects, volumes } = state;
  // A finding of version 0.3.0, or of an earlier scenario, does not say which PVCs it affects.
  if (volumes === undefined) return [{ point, message, needsConfirmation }];
  return objects === undefined ? volumes : [objects, ...volumes];
}

export const pointsOf = (losses: readonly Loss[]): readonly string[] => [
  ...new Set(losses.map(({ point }) => point)),
];

/** A new store starts its sequence again, which ends the baselines of the previous one. */
export function baselinesFor(
  sequence: number,
  state: State,
): { accepted: number | undefined; baselines: Baseline[] } {
  const { accepted, baselines = [] } = state ?? {};
  return {
    accepted: (accepted ?? 0) <= sequence ? accepted : undefined,
    baselines: baselines.filter((baseline) => baseline.sequence <= sequence),
  };
}

/** Ends the losses of the confirmed points. Every other PVC is still compared with its whole history. */
export function afterConfirmation(
  state: State,
  isConfirmed: (point: string) => boolean,
  points: readonly PointStatus[],
): State {
  const losses = openLosses(state);
  const confirmed = losses.filter(({ point }) => isConfirmed(point));
  if (state === undefined || confirmed.length === 0) return state;
  const sequence = Math.max(0, ...points.filter(wasVerified).map(rankOf));
  if (state.volumes === undefined) return { accepted: sequence };
  const baselines = confirmed.map(({ claim }) => ({ claim, sequence }));
  const open = losses.filter(({ point }) => !isConfirmed(point));
  return withLosses(state, open, baselines, points);
}

export function afterJudgement(state: State, judgement: Judgement, points: readonly PointStatus[]): State {
  const open = new Set(pointsOf(openLosses(state)));
  // The others were confirmed while the capture was running.
  const remaining = judgement.remaining.filter(({ point }) => open.has(point));
  const current = { ...state, ...baselinesFor(judgement.sequence, state) };
  return withLosses(current, [...remaining, ...judgement.found], judgement.baselines, points);
}

/** The points of a previous store are older than all in the current one. */
export const rankOf = ({ sequence = 0, store }: Pick<PointStatus, 'sequence' | 'store'>): number =>
  store === undefined ? sequence : 0;

function withLosses(
  state: NonNullable<State>,
  losses: readonly Loss[],
  added: readonly Baseline[],
  points: readonly PointStatus[],
): State {
  const rising = [...(state.baselines ?? []), ...added].toSorted((a, b) => a.sequence - b.sequence);
  const baselines = uniqueBy(rising, ({ claim }) => claim);
  const lasting = {
    ...(state.accepted !== undefined && { accepted: state.accepted }),
    ...(baselines.length > 0 && { baselines: baselines.slice(-MAX_VOLUME_FINDINGS - 1) }),
  };
  const ranks = new Map(points.map((point) => [point.name, rankOf(point)]));
  const rank = ({ point }: Loss): number => ranks.get(point) ?? Number.MAX_SAFE_INTEGER;
  const oldestFirst = losses.toSorted((a, b) => rank(a) - rank(b));
  const [oldest] = oldestFirst;
  if (oldest === undefined) return Object.keys(lasting).length === 0 ? undefined : lasting;
  const marked = new Set(state.isTold === true ? pointsOf(openLosses(state)) : []);
  return {
    ...lasting,
    point: oldest.point,
    message: describeLosses(oldestFirst),
    marker: massDeletionMarker(state),
    isTold: losses.every(({ point }) => marked.has(point)),
    ...(losses.some(({ needsConfirmation }) => needsConfirmation) && { needsConfirmation: true }),
    objects: losses.find(({ claim }) => claim === undefined),
    volumes: oldestFirst
      .flatMap(({ claim, ...loss }) => (claim === undefined ? [] : { claim, ...loss }))
      .slice(0, MAX_VOLUME_FINDINGS),
  };
}

const MAX_LISTED = 5;
/** Leaves room in `status.vanished.message` for the reference to the full list. */
const MAX_LENGTH = 960;

export function describeLosses(losses: readonly Loss[]): string {
  const parts = losses.map(({ claim, point, message }, index) => {
    if (claim === undefined) return message;
    const since = losses[index - 1]?.point === point ? '' : `since recovery point ${point}, `;
    return `${since}PVC ${pvcNameFromKey(claim)} ${message}`;
  });
  const text = firstFew(parts, MAX_LISTED, '; ');
  return parts.length <= MAX_LISTED && text.length <= MAX_LENGTH
    ? text
    : `${truncate(text, MAX_LENGTH)} (status.vanished lists all)`;
}

/** Appended to `spec.keep` of the last point before a mass deletion, and recorded in `status.vanished.marker`. */
export const MASS_DELETION_MARKER = 'deleted by mistake?';

/** @returns `keep` with the marker appended once */
export function withDeletionMarker(keep: string | undefined, marker: string): string {
  const own = withoutDeletionMarker(keep, marker);
  return own === undefined ? marker : `${own}; ${marker}`;
}

/** The deletion is unconfirmed for as long as `spec.keep` ends with the marker. */
export const hasDeletionMarker = (keep: string | undefined, marker: string): boolean =>
  keep?.endsWith(marker) === true;

/** @returns `keep` without the marker */
export const withoutDeletionMarker = (keep: string | undefined, marker: string): string | undefined =>
  keep?.slice(0, hasDeletionMarker(keep, marker) ? -`; ${marker}`.length : undefined) || undefined;

/** Returns the description of the unconfirmed mass deletion, if there is one. */
export const unconfirmedDeletion = ({ vanished }: Pick<DRScenarioStatus, 'vanished'>): string | undefined =>
  vanished?.point === undefined ? undefined : (vanished.message ?? vanished.point);

export const describeUnconfirmedDeletion = (vanished: string): string =>
  `${vanished}, and the deletion has not been confirmed: check the DRScenario's SourceIntact condition`;

/** Explains that a failover must name its point while a mass deletion is unconfirmed. */
export function describePointChoice(deletion: string, intact: string | undefined, newest: string): string {
  const before = intact === undefined ? 'no intact point' : `--point ${intact}`;
  return `${deletion}. Choose the recovery point (spec.recoveryPoint): ${before} has the deleted objects, and --point ${newest} is the newest`;
}
