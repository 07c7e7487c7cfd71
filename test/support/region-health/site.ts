/** An in-memory cluster that monitors the regions west and north over its own simulated network. */

import { regionHealthReconciler } from '../../../src/controllers/region-health/controller.ts';
import type { ObserverLinks } from '../../../src/controllers/region-health/observer-links.ts';
import type { Clock } from '../../../src/domain/base/time.ts';
import { OPEN_TO_ALL } from '../../../src/domain/records/access/grant.ts';
import { available, testObjective, testProber, testRegion } from '../region.ts';
import { silent } from '../silent-log.ts';

const never = new AbortController().signal;

export const specOf = (region: string, more: object = {}) => ({
  region,
  clusterRef: { secretName: region },
  probes: [{ name: 'shop', tcp: { host: region, port: 80 } }],
  failure: { for: '30s', recoverAfter: '2m' },
  ...more,
});

export function testSite(name: string, clock: Clock, links: ObserverLinks | undefined) {
  const regions = {
    west: testRegion('west', 'west', ['a', 'b']),
    north: testRegion('north', 'north', ['a']),
  };
  const objective = testObjective();
  const events: string[] = [];
  const start = (observerLinks: ObserverLinks | undefined) =>
    regionHealthReconciler({
      objective: objective.cluster,
      objectiveUid: name,
      objectiveRegion: async () => undefined,
      clusters: { region: (region) => available(region === 'west' ? regions.west : regions.north) },
      accessPolicy: OPEN_TO_ALL,
      clock,
      log: silent,
      events: { record: (_object, _type, reason) => events.push(reason) },
      probes: testProber(Object.values(regions)),
      observer: { region: ignore, regionConditions: ignore, zone: ignore, forgetRegion: ignore },
      observerName: 'objective',
      observerLinks,
      watched: { scenarios: () => [] },
      lifetime: never,
    });
  let reconcile = start(links);
  for (const region of Object.keys(regions)) objective.put(region, specOf(region));
  return {
    objective,
    events,
    restart(withLinks: ObserverLinks): void {
      reconcile = start(withLinks);
    },
    async look(): Promise<void> {
      for (const region of Object.keys(regions)) await reconcile({ name: region }, never);
    },
    lose(region: keyof typeof regions): void {
      regions[region].controlPlane = 'dead';
      regions[region].refusing.add(region);
    },
    regain(region: keyof typeof regions): void {
      regions[region].controlPlane = 'up';
      regions[region].refusing.clear();
    },
  };
}

const ignore = (): void => undefined;
