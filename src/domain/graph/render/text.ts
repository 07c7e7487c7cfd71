/**
 * Formats names, counts, sizes and emphasis for display. A key omits its API group where that is unambiguous, as in a
 * scenario's explicit edges: `Deployment/shop/web`.
 */

/** Returns a function that shortens the keys of one graph. A kind that exists in two groups keeps its group. */
export function keyShortener(keys: readonly string[]): (key: string) => string {
  const kinds = Map.groupBy(new Set(keys.map(kindIn)), withoutGroup);
  return (key) => ((kinds.get(withoutGroup(kindIn(key)))?.length ?? 0) > 1 ? key : withoutGroup(key));
}

const kindIn = (key: string): string => key.replace(/\/.*/, '');
const withoutGroup = (key: string): string => key.replace(/^([^./]*)[^/]*/, '$1');

const MAX_PARTIAL_WORD = 12;

/** Removes the middle of a text that is longer than `width`, because the ends of a field path matter most. */
export function truncateMiddle(text: string, width: number): string {
  if (text.length <= width) return text;
  const kept = Math.max(width - 1, 2);
  const head = Math.min(Math.floor(kept / 3), 13);
  const tail = text.slice(text.length - (kept - head));
  // Prefer a slightly shorter result to one that resumes in the middle of a word.
  const dot = tail.indexOf('.');
  return `${text.slice(0, head)}…${dot >= 0 && dot < MAX_PARTIAL_WORD ? tail.slice(dot + 1) : tail}`;
}

const REASONS: Readonly<Record<string, string>> = {
  GeneratedByController: 'recreated by its controller',
  ClusterOwned: 'created by each cluster',
  Transient: 'transient',
  Completed: 'already completed',
  BeingDeleted: 'being deleted',
  ExcludedByUser: 'excluded by spec.resources',
  NotChosen: 'not selected by spec.resources and not a dependency',
  AccessDenied: "denied by a region's spec.access",
  NotReadable: "not readable by the operator's ServiceAccount",
  Replicated: 'maintained by a replicator',
  CopiedSeparately: 'volume data, replicated separately',
  Bookkeeping: 'internal to Antipode',
};

/** Describes why an object is omitted. An unknown reason is returned unchanged. */
export const leftOutText = (reason: string): string => REASONS[reason] ?? reason;

// Text emphasis, either plain or with terminal colours. The style is passed in so that rendering stays pure.

export interface Style {
  readonly bold: (text: string) => string;
  readonly dim: (text: string) => string;
  readonly good: (text: string) => string;
  readonly bad: (text: string) => string;
  readonly warning: (text: string) => string;
}

const same = (text: string): string => text;
export const plain: Style = { bold: same, dim: same, good: same, bad: same, warning: same };

const code = (start: number, end: number) => (text: string) =>
  text === '' ? text : `\u001b[${start}m${text}\u001b[${end}m`;
export const coloured: Style = {
  bold: code(1, 22),
  dim: code(2, 22),
  good: code(32, 39),
  bad: code(31, 39),
  warning: code(33, 39),
};
