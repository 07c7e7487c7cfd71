/** This file says who sees what, and beforehand whether enough would see the loss of the region. */
import type { ViewStanding } from '../../api/v1alpha1/region-health-quorum.ts';
import { firstFew } from '../first-few.ts';
import { formatDuration, seconds } from '../time.ts';
import type { Voice } from './eligible-voters.ts';
import type { Ballot, Count } from './quorum.ts';

const NAMED_ZONES = 4;

/** Each completes the name of an observer. */
export const STANDING_WORDS: Readonly<Record<ViewStanding, string>> = {
  Counts: 'counts',
  Blind: 'would not notice a loss',
  Waiting: 'is waited for',
  Stale: 'is stale',
  Unreadable: 'cannot be read',
  CutOff: 'is cut off',
  Duplicate: 'has no vote of its own',
};

/**
 * A sentence without a full stop that names every voice.
 * @param own why this cluster sees what it sees
 */
export function explainCount({ voices, required }: Ballot, { verdict, ayes }: Count, own: string): string {
  const others = voices
    .filter((voice) => !ayes.includes(voice))
    .map(sees)
    .join(', ');
  const share = `${ayes.length} of ${voices.length}`;
  const who = ayes.length === 0 ? '' : `: ${ayes.map(testimony).join(', ')}`;
  if (verdict === 'Failed') {
    const how = ayes.length >= required ? 'Failed' : 'Failed as before until the observers are heard';
    return joined([`${how}, by ${share}${who}`, others]);
  }
  if (ayes.length === 0) return joined([own, others]);
  return joined([
    `not Failed, as ${required} must agree and only ${share} did${who}`,
    others,
    `from here: ${own}`,
  ]);
}

const joined = (parts: readonly string[]): string => parts.filter((part) => part !== '').join('; ');

function testimony({ name, view }: Voice): string {
  if (view?.loss === undefined) return `${name} (not yet recovered)`;
  const { zones } = view.loss;
  const named = `${zones.length === 1 ? 'zone' : 'zones'} ${firstFew(zones, NAMED_ZONES)}`;
  return `${name} (${named} failed for ${formatDuration(seconds(view.loss.seconds))})`;
}

function sees({ name, standing, view }: Voice): string {
  if (view === undefined) return `${name} ${STANDING_WORDS[standing]}`;
  return view.verdict === 'Failed' ? `${name} saw it Failed earlier` : `${name} sees it ${view.verdict}`;
}

export interface Attendance {
  /** `awaited`: too few, but enough if those live that were only just asked for the first time. */
  readonly kind: 'all' | 'enough' | 'awaited' | 'few';
  readonly available: number;
  readonly message: string;
}

/** Whether the loss of the region, now, would be seen by enough. */
export function attendance({ voices, required }: Ballot): Attendance {
  const missing = voices.filter(({ standing }) => standing !== 'Counts');
  const available = voices.length - missing.length;
  const count = `${available} of ${voices.length} observers would notice the loss of the region, ${required} must`;
  const why = missing.map(
    ({ name, standing, message }) => `${name} ${STANDING_WORDS[standing]} (${message})`,
  );
  if (available >= required)
    return { kind: missing.length === 0 ? 'all' : 'enough', available, message: joined([count, ...why]) };
  const waiting = missing.filter(({ standing }) => standing === 'Waiting').length;
  const message = joined([`only ${count}, so a failover waits for a person`, ...why]);
  return { kind: available + waiting >= required ? 'awaited' : 'few', available, message };
}
