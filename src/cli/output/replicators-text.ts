/** The table of replicators in `antipode status SCENARIO`. The `ReplicatorsReady` condition gives the causes. Pure. */
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import type { Instant } from '../../domain/base/time.ts';
import { describeLag } from '../../domain/data/replicators/lag.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { table } from './table.ts';
import { line } from './terminal-escape.ts';

const TITLES = ['REPLICATOR', 'METHOD', 'PRIMARY', 'STATE', 'LAG', 'HISTORY'];

export function replicatorsText(
  replicators: readonly ReplicatorStatus[],
  { style, now }: { readonly style: Style; readonly now: Instant },
): readonly string[] {
  if (replicators.length === 0) return [];
  const rows = replicators.map((status) => [
    status.name,
    status.method,
    status.primary,
    status.state,
    describeLag(status, now),
    line(status.history ?? '-'),
  ]);
  const [head = '', ...lines] = table([TITLES, ...rows]);
  return [style.dim(head), ...lines];
}
