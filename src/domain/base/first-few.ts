/** Counts and shortens lists for messages. Every "and N more" comes from here. Pure. */
import { truncate } from '../../api/truncate.ts';

/** Joins the first `most` texts and counts the rest: `a, b and 3 more`. */
export function firstFew(texts: readonly string[], limit: number, separator = ', '): string {
  const more = texts.length - limit;
  return texts.slice(0, limit).join(separator) + (more > 0 ? ` and ${more} more` : '');
}

/** The first `most` lines, and one more line that counts the rest and ends with `hint`. */
export function firstLines(lines: readonly string[], limit: number, hint = ''): readonly string[] {
  const more = lines.length - limit;
  return more > 0 ? [...lines.slice(0, limit), `and ${more} more${hint}`] : lines;
}

/** Long enough to hold a cause, and not only a state. */
const CAUSE_LENGTH = 60;

/** Drops the clauses of a message that end like an earlier one, such as the same scheduler error for each PVC. */
export function withoutRepeatedCauses(message: string): string {
  const clauses = message.split('; ');
  const causes = clauses.map((clause) => clause.replace(/(\)| and \d+ more)+$/, '').slice(-CAUSE_LENGTH));
  const kept = clauses.filter((_, index) => causes.indexOf(causes[index] ?? '') === index);
  const more = clauses.length - kept.length;
  return more === 0 ? message : `${kept.join('; ')}; and ${more} more with the same cause`;
}

/** Formats a count with its noun: `1 object`, `2 objects`, `0 dependencies`. @param singular a regular noun */
export const counted = (count: number, singular: string): string =>
  `${count} ${count === 1 ? singular : `${singular.replace(/(?<![aeiou])y$/, 'ie')}s`}`;

const MAX_LISTED = 8;
/** A condition's message has at most 4096 characters, and callers add a few words. */
const MAX_LENGTH = 3900;

/**
 * Joins everything that a user must fix into one condition message.
 * Numbers the messages if there are several.
 */
export function listed(messages: readonly string[]): string {
  const all = [...new Set(messages)];
  if (all.length <= 1) return truncate(all[0] ?? 'see kubectl dr status', MAX_LENGTH);
  const shown = all.slice(0, MAX_LISTED);
  const more = all.length - shown.length;
  // The longest are shortened, and only as far as needed.
  const limit = shown
    .map(({ length }) => length)
    .toSorted((a, b) => a - b)
    .reduce(
      ({ left, most }, length, index) => {
        const share = Math.min(length, Math.floor(left / (shown.length - index)));
        return { left: left - share, most: Math.max(most, share) };
      },
      { left: MAX_LENGTH - 100, most: 0 },
    ).most;
  const items = shown.map((message, index) => `(${index + 1}) ${truncate(message, limit)}`);
  return `${all.length} problems: ${items.join('. ')}${more > 0 ? `; and ${more} more` : ''}`;
}
