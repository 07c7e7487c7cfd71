/** What the CLI and the console say about an operator that is not running. Pure. */
import { firstFew } from '../../base/first-few.ts';
import { formatDuration, millis } from '../../base/time.ts';
import type { Liveness, OperatorLiveness } from './liveness.ts';

export interface StaleNotice {
  /** The cause, in lower case. */
  readonly message: string;
  readonly consequence: string;
  readonly steps: readonly { readonly purpose: string; readonly command: string }[];
}

export const UNVERIFIED = 'cannot verify that the operator is running, so this information may be stale';

export function describeSilence({
  shard,
  evidence,
  leader,
  regions,
  silentMillis,
}: OperatorLiveness): string {
  const who = shard === undefined ? 'the operator' : `shard ${shard}`;
  const time = formatDuration(millis(Math.max(1000, silentMillis ?? 0)));
  if (evidence === 'Lease')
    return leader === undefined
      ? `${who} stopped ${time} ago`
      : `${who} has not renewed its lease for ${time}`;
  const what = evidence === 'DRScenario' ? 'updated the scenarios of' : 'checked';
  return `${who} has not ${what} ${firstFew(regions, 3)} for ${time}`;
}

/** @returns undefined unless an operator is stale */
export function staleNotice({ operators }: Liveness, program = 'kubectl dr'): StaleNotice | undefined {
  const stale = operators.filter(({ state }) => state === 'Stale');
  if (stale.length === 0) return undefined;
  const regions = stale.flatMap((one) => one.regions);
  const isPartial = stale.length < operators.length;
  const scope = isPartial ? ` for ${firstFew(regions, 3)}` : '';
  const verb = stale.every(({ evidence }) => evidence === 'Lease') ? 'have' : 'may have';
  const work =
    isPartial && regions.length === 0
      ? 'Policies, downloads and operations on whole regions'
      : `Health checks, captures and failovers${scope}`;
  return {
    message: firstFew(stale.map(describeSilence), 3, '; '),
    consequence: `${work} ${verb} stopped. Their status is out of date.`,
    steps: [
      { purpose: 'Find the cause', command: `${program} doctor` },
      {
        purpose: 'Emergency recovery, if the operator cannot be restarted',
        command: `${program} recover --help`,
      },
    ],
  };
}

export const ifClusterIsLost = (program: string): string =>
  `for emergency recovery without the objective cluster, see ${program} recover --help`;
