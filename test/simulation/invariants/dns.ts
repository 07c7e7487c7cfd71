/** An address that a user has added to a DNS record is served, or `DNSReady` is not `True`. */
import { conditionOf, keyOf, scenarios, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

const LIMIT_SECONDS = 25;

export function checkDnsEdits(world: World, stopwatch: Stopwatch): void {
  if (world.faults.quietSeconds() === 0 || unfinished(world).length > 0) return;
  for (const scenario of scenarios(world)) {
    const { acceptedSpec: spec, activeRegion } = scenario.status ?? {};
    const [record] = spec?.dns?.records ?? [];
    const side = activeRegion === spec?.source?.region ? 'source' : 'recovery';
    const wanted = record?.[side]?.addresses?.join();
    if (wanted === undefined) continue;
    const served = world.dns.records.get(record?.hostname ?? '')?.targets.join();
    const isHidden = served !== wanted && conditionOf(scenario, 'DNSReady') === 'True';
    const problem = `DNSReady of ${keyOf(scenario)} is True, but its record has ${served} instead of ${wanted}`;
    world.judge('dns-edit-not-shown', isHidden && stopwatch.secondsOf(problem) > LIMIT_SECONDS && problem);
  }
}
