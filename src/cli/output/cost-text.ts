/** Shows the estimated monthly usage of one scenario, or the sum for several. */
import { formatBytes } from '../../domain/base/progress.ts';
import type { MonthlyCost } from '../../domain/executions/feasibility/monthly-cost.ts';
import { section } from './table.ts';

export function costText(costs: readonly MonthlyCost[], condition = ''): string {
  const sum = (of: (cost: MonthlyCost) => number | undefined): number =>
    costs.reduce((total, cost) => total + (of(cost) ?? Number.NaN), 0);
  const about = (of: (cost: MonthlyCost) => number): string =>
    sum(of).toLocaleString('en', { maximumSignificantDigits: 2 });
  const size = (field: keyof NonNullable<MonthlyCost['bytes']>): string => {
    const bytes = sum((cost) => cost.bytes?.[field]);
    return Number.isNaN(bytes) ? 'unknown until each volume has been copied' : formatBytes(bytes);
  };
  const requests = (kind: 'writes' | 'reads'): string =>
    `${about((cost) => cost[kind])}, or ${about(({ unchanged }) => unchanged[kind])} if nothing changes`;
  const rows = [
    ['PUT and LIST requests', requests('writes')],
    ['GET requests', requests('reads')],
    ['Stored', size('stored')],
    ['Uploaded', size('uploaded')],
    ['Downloaded', size('downloaded')],
    ['Snapshots', about(({ snapshots }) => snapshots)],
    ['Mover Pods', `at most ${about(({ pods }) => pods)}`],
    ['Idle disks', `${sum(({ idleDisks }) => idleDisks)}; their data: ${size('onIdleDisks')}`],
  ];
  const hasVolumes = sum(({ pods, snapshots }) => pods + snapshots) > 0;
  const title = `Usage per month, estimated for ${about(({ captures }) => captures)} captures${condition}`;
  return costs.length === 0 ? '' : section(title, hasVolumes ? rows : rows.slice(0, 2));
}
