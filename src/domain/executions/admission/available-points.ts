/** Corrects a scenario's list of recovery points with the state of its store, before the admission rules apply. Pure. */

import { firstFew } from '../../base/first-few.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { isVerified } from '../../data/points/point-data.ts';
import { newestFirst } from '../../data/points/point-order.ts';
import { servedUntil } from '../health/observed-outage.ts';
import { allowedDataLoss, exceeds, lossOf } from '../protection/loss.ts';
import type { AdmissionFacts } from './admission-facts.ts';
import type { PointFacts } from './choose-point.ts';

export interface StoreFacts {
  /** The scenario's points in the store that are newer than all that it lists. */
  readonly newer: readonly PointFacts[];
  /** Describes a still newer point that needs another recovery key. */
  readonly locked?: string | undefined;
  /** Why the store could not be listed. */
  readonly problem?: string | undefined;
  /** Set once the store has failed twice in a row: the digests of the points that can be restored without it. */
  readonly inRegion?: readonly string[] | undefined;
}

const isFailoverToLatest = ({ spec }: AdmissionFacts): boolean =>
  spec.kind === 'Failover' && spec.recoveryPoint === 'latest';

function allPoints({ scenario }: AdmissionFacts, { newer }: StoreFacts): readonly PointFacts[] {
  const listed = scenario?.points ?? [];
  const unlisted = newer.filter((point) => listed.every(({ name }) => name !== point.name));
  return newestFirst([...listed, ...unlisted]);
}

/** While the store is down, a failover passes over the points that need it, within `failover.maxDataLoss`. */
export function availablePoints(facts: AdmissionFacts, store: StoreFacts): readonly PointFacts[] {
  const points = allPoints(facts, store);
  const { scenario, source, now } = facts;
  const copied = points.find((point) => isVerified(point) && store.inRegion?.includes(point.digest) === true);
  const isFreeToChoose = isFailoverToLatest(facts) && scenario?.unfinished === undefined;
  if (copied === undefined || !isFreeToChoose || scenario?.acceptedSpec === undefined) return points;
  const loss = lossOf({ asOf: [currentAsOf(copied)] }, { endedAt: servedUntil(source, now), now });
  return exceeds(loss, allowedDataLoss(scenario.acceptedSpec))
    ? points
    : points.slice(points.indexOf(copied));
}

/** Warns that a failover to the latest point may not restore the newest data that exists. */
export function newerDataWarnings(
  facts: AdmissionFacts,
  store: StoreFacts,
  chosen: string,
): readonly string[] {
  if (!isFailoverToLatest(facts)) return [];
  const points = allPoints(facts, store);
  const available = availablePoints(facts, store);
  const position = points.findIndex(({ name }) => name === chosen);
  const newer = points.slice(0, Math.max(0, position));
  const passedOver = (why: string, isMeant: (point: PointFacts) => boolean): readonly string[] => {
    const names = newer.filter(isMeant).map(({ name }) => name);
    const warning = `Newer recovery points were not restored because they ${why}: ${firstFew(names, 3)}. To keep one, set spec.keep on its RecoveryPoint.`;
    return names.length === 0 ? [] : [warning];
  };
  const { problem } = store;
  return [
    ...(problem === undefined ? [] : [`The store was not checked for newer recovery points: ${problem}.`]),
    ...passedOver('need the store', (point) => !available.includes(point)),
    ...passedOver('are not verified', (point) => available.includes(point) && !isVerified(point)),
  ];
}
