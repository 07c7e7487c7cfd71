/** Sums up the plan of a region in one sentence. A namespace counts as its worst scenario does. Pure. */
import { counted } from '../../base/counted.ts';
import { formatDuration, type Millis, seconds } from '../../base/time.ts';
import type { LeftOutScenario } from '../../records/scenario/ownership-states.ts';
import type { DataPrediction, Prediction } from '../overview/prediction.ts';
import type { GroupRequest } from './group.ts';

interface Counted extends Prediction {
  readonly namespaces: readonly string[];
  readonly data: DataPrediction;
  readonly warnings: readonly string[];
}

interface Plan {
  readonly scenarios: readonly Counted[];
  readonly unprotected: readonly { readonly name: string }[];
  readonly leftOut: readonly LeftOutScenario[];
  readonly totalMillis: Millis;
}

const listed = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .flatMap(([text, count]) => (count === 0 ? [] : `${count} ${text}`))
    .join(', ');

/** @param unmeasured the number of scenarios whose time is estimated */
export function summarizePlan(
  { kind, group }: GroupRequest,
  { scenarios, unprotected, leftOut, totalMillis }: Plan,
  unmeasured: number,
): string {
  const namespacesOf = (is: (scenario: Counted) => boolean) =>
    scenarios.filter(is).flatMap(({ namespaces }) => namespaces);
  const rest = new Set([...namespacesOf(() => true), ...unprotected.map(({ name }) => name)]);
  const total = counted(rest.size, 'namespace');
  const [moves, returns] = rest.size === 1 ? ['moves', 'returns'] : ['move', 'return'];
  const count = (is: (scenario: Counted) => boolean): number =>
    new Set(namespacesOf(is).filter((name) => rest.has(name))).size;
  const remove = (outcome: Prediction['outcome']): number =>
    namespacesOf((one) => one.outcome === outcome).filter((name) => rest.delete(name)).length;
  const lost = unprotected.filter(({ name }) => rest.delete(name)).length + remove('WillNotReturn');
  const time = scenarios.every(({ outcome }) => outcome === 'WillNotReturn')
    ? ''
    : `about ${formatDuration(seconds(Math.round(totalMillis / 1000)))}${unmeasured === 0 ? '' : ` (estimated for ${counted(unmeasured, 'untested scenario')})`}`;
  const caveats = (): string =>
    listed({
      'with missing data': count(({ data }) => data === 'Incomplete'),
      'with doubtful data': count(({ data }) => data === 'Doubtful'),
      'with warnings': count(({ warnings }) => warnings.length > 0),
    });
  // A test is itself the check, and a planned move runs the checks before it stops anything.
  if (kind !== 'Failover')
    return [
      `${rest.size} of ${total} ${kind === 'Test' ? 'can be tested' : moves}${time && ` in ${time}`}`,
      caveats(),
    ]
      .filter(Boolean)
      .join(', ');
  const others = listed({
    'will need a person': remove('NeedsAction'),
    uncertain: remove('Uncertain'),
    'will not return': lost,
    'left out as newer than the chosen time': leftOut.filter(({ isTooNew }) => isTooNew).length,
  });
  const expected = count(({ outcome }) => outcome === 'Expected');
  const details = [listed({ tested: rest.size - expected, expected }), caveats()].filter(Boolean).join('; ');
  return `If ${group.region} fails over now, ${rest.size} of ${total} ${returns}${details && ` (${details})`}${others && `; ${others}`}${time && `. It takes ${time}`}`;
}
