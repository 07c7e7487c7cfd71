/** Joins everything that a user must fix into one condition message. Pure. */
import { truncate } from '../../api/truncate.ts';

const MAX_LISTED = 8;
/** A condition's message has at most 4096 characters, and callers add a few words. */
const MAX_LENGTH = 3900;

/** Numbers the messages if there are several. */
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
