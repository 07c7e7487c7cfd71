/** A recovery from the bucket alone counts its loss from the point's last confirmation, and loses nothing earlier. */
import { parseJson } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { applicationOf, type Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { lostChanges, toleranceMillis } from './moves.ts';

/** @param scenario as it was when `lost` went down. @param output of a successful `recover` */
export function checkConfirmedLoss(
  world: World,
  scenario: Scenario,
  lost: ModelCluster,
  output: string,
): void {
  const { name, capturedAt = '', confirmedAt = '', claimsWithData } = scenario.status?.recoveryPoint ?? {};
  const application = applicationOf(scenario);
  const isConfirmed = claimsWithData !== 0 && confirmedAt > capturedAt;
  if (application === undefined || !isConfirmed || !output.includes(`recovery point: ${name},`)) return;
  const since = /objects? as of (\S+)/.exec(output)?.[1] ?? '';
  const record = world.bucket.objects.versions.get(`antipode/confirmations/${name}.json`)?.at(-1);
  const isDamaged =
    record !== undefined && parseJson(Buffer.from(record.body ?? []).toString()) === undefined;
  world.judge(
    'confirmation-ignored',
    !isDamaged &&
      Date.parse(since) + world.faults.maxSkewMillis < Date.parse(confirmedAt) &&
      `recover counts the loss from ${since}, although ${name} was confirmed at ${confirmedAt}`,
  );
  if (world.harms.some((harm) => harm.application === application)) return;
  const earlier = lostChanges(world, application, lost, world.now).find(
    ({ from }) => from + toleranceMillis(world, from) < Date.parse(since),
  );
  world.judge(
    'loss-understated',
    earlier && `recover counts the loss from ${since}, but ${earlier.description}`,
  );
}
