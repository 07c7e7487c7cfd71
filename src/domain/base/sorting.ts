/** Total orders. Every graph result is sorted with one of them, so that it never depends on the input order. */

/** Compares by code units, which gives the same order on every machine, unlike `localeCompare`. */
export function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** The fields that identify an edge. The full type is not imported, because browser code uses this module too. */
type EdgeKey = Readonly<Record<'from' | 'to' | 'rule' | 'field', string>>;

export function compareEdges(a: EdgeKey, b: EdgeKey): number {
  return (
    compareText(a.from, b.from) ||
    compareText(a.to, b.to) ||
    compareText(a.rule, b.rule) ||
    compareText(a.field, b.field)
  );
}
