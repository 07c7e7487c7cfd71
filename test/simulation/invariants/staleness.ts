/** `status` begins with a warning while an operator is dead, and has none while all of them work. */
import { dr } from '../world/cli.ts';
import type { World } from '../world/world.ts';

/** The duration of the Lease, and a renewal that was still on its way. */
const NOTICE_SECONDS = 20;
/** A new leader needs its own Lease and those of its regions. */
const RETURN_SECONDS = 60;

export async function checkStaleness(world: World): Promise<void> {
  const { operators, faults, objective } = world;
  const dead = operators.find((one) => one.isStopped && world.now - one.killedAt > NOTICE_SECONDS * 1000);
  // A leader exits when its clock jumps past its renew deadline, and the warning is then right.
  const hasJumped = (): boolean =>
    faults.maxSkewMillis > 0 && operators.some((one) => world.now - one.exitedAt < RETURN_SECONDS * 1000);
  const isCalm = (): boolean => !hasJumped() && faults.quietSeconds(/^wrong clock|store$/) > RETURN_SECONDS;
  if (objective.isDown || (dead === undefined && !isCalm())) return;
  const { isOk, output } = await dr(world, 'status -A', { isQuiet: true });
  if (!isOk) return;
  const isWarned = output.startsWith('STALE');
  // A lost request leaves the CLI without evidence, which it must then say.
  const isShown = isWarned || output.includes('may be stale');
  if (dead?.isStopped)
    world.judge('stale-not-shown', !isShown && `${dead.name} is dead, but status shows: ${output}`);
  else if (isCalm())
    world.judge('falsely-stale', isWarned && `all operators work, but status shows: ${output}`);
}
