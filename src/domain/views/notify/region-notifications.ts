/** Derives notifications from the status of a RegionHealth. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import type { NotifyEvent } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { storedRegion } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';
import { createNotification, type StatusNotification } from './notification.ts';

type RegionEvent = Extract<NotifyEvent, `Region${string}`>;

export const regionNotifications = (region: KubeObject): readonly StatusNotification[] => [
  ...verdictNotifications(region),
  ...quorumLost(region),
];

function quorumLost(region: KubeObject): readonly StatusNotification[] {
  const {
    status,
    message,
    lastTransitionTime: since = '',
  } = findCondition(storedRegion(region).status?.conditions, 'Quorate') ?? {};
  if (status !== 'False') return [];
  const { name } = region.metadata;
  return [
    createNotification(region, {
      event: 'QuorumLost',
      since,
      region: name,
      summary: `Region ${name} has had no quorum of observers since ${since}: ${message}.`,
      action:
        'No failover starts automatically. Find the observers that cannot vote with: kubectl dr doctor. If the region is down, run: kubectl dr failover SCENARIO -n NAMESPACE',
    }),
  ];
}

/** Returns nothing while the region's state is unknown: losing visibility is neither a failure nor a recovery. */
function verdictNotifications(region: KubeObject): readonly StatusNotification[] {
  const { verdict, verdictSince, zonesFailed = 0, message = '' } = storedRegion(region).status ?? {};
  const event = eventOf(verdict, zonesFailed);
  if (event === undefined || verdictSince === undefined) return [];
  const { name } = region.metadata;
  const since = event === 'RegionFailing' ? latestZoneFailure(region, verdictSince) : verdictSince;
  return [
    createNotification(region, { event, since, region: name, ...textFor(event, region, since, message) }),
  ];
}

function eventOf(verdict: string | undefined, zonesFailed: number): RegionEvent | undefined {
  if (verdict === 'Failed') return 'RegionFailed';
  if (zonesFailed > 0 && (verdict === 'Degraded' || verdict === 'Unreachable')) return 'RegionFailing';
  return verdict === 'Healthy' || verdict === 'Degraded' ? 'RegionRecovered' : undefined;
}

/** Returns the time of the latest zone failure. The region may have been Degraded for days before it. */
function latestZoneFailure(region: KubeObject, verdictSince: string): string {
  const lost = (storedRegion(region).status?.zones ?? []).filter((zone) => zone.state === 'Failed');
  return [verdictSince, ...lost.flatMap((zone) => zone.since ?? [])].toSorted().at(-1) ?? '';
}

function textFor(
  event: RegionEvent,
  region: KubeObject,
  since: string,
  message: string,
): Pick<StatusNotification, 'summary' | 'action'> {
  const { name } = region.metadata;
  switch (event) {
    case 'RegionFailing':
      return {
        summary: `Region ${name} has been failing since ${since}: ${message}.`,
        action:
          'If this continues, the region may be marked Failed and its scenarios may fail over. Make sure that an administrator is available.',
      };
    case 'RegionFailed': {
      const begun = storedRegion(region).status?.failingSince ?? since;
      return {
        summary: `Region ${name} has failed. The failure began at ${begun}: ${message}.`,
        action:
          'Scenarios in Automatic mode fail over automatically. For each other scenario, create a DRExecution to fail over.',
      };
    }
    case 'RegionRecovered':
      return {
        summary: `Region ${name} recovered at ${since}.`,
        action:
          'Applications that failed over stay in their recovery region. Antipode fences them in this region; keep its traffic blocked until their Fenced condition is True (split-brain risk).',
      };
  }
}
