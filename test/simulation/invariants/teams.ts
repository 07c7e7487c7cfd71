/** A team cannot change another team's protection, or reach its application through a DR test. */
import { admits } from '../kubernetes/network-policy.ts';
import type { Application } from '../sequence.ts';
import { PORT } from '../world/applications.ts';
import { keyOf, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** Covers two passes of a policy. */
const EFFECT_SECONDS = 45;

/** Lets earlier actions take effect, so that any later change is due to this one. */
export async function asTeam(
  world: World,
  team: string,
  victim: Application,
  act: () => unknown,
): Promise<void> {
  const protection = (): string =>
    scenariosOf(world, victim)
      .map(
        (one) =>
          `${keyOf(one)} generation ${one.metadata.generation}${one.spec?.suspend ? ', suspended' : ''} in ${one.status?.activeRegion}`,
      )
      .join('; ');
  const isCalm = (): boolean =>
    world.faults.quietSeconds() > EFFECT_SECONDS &&
    world.faults.armed === undefined &&
    unfinished(world).length === 0;
  await world.until(120, isCalm);
  await world.wait(EFFECT_SECONDS);
  const [only, ...others] = scenariosOf(world, victim);
  const [before, canJudge] = [
    protection(),
    isCalm() && only?.status?.phase === 'Protected' && others.length === 0,
  ];
  if (world.objective.isDown) return;
  act();
  await world.wait(EFFECT_SECONDS);
  if (canJudge)
    world.judge(
      'other-team-changed',
      protection() !== before && `${team} changed "${before}" to "${protection()}"`,
    );
}

/** In production, the blog admits no connections, and the shop reaches its login. */
export function checkTestCopies(world: World): void {
  for (const region of world.regions) {
    const copies = region
      .runningPods()
      .filter(({ metadata }) => metadata.namespace?.startsWith('drill-') && metadata.labels?.['app']);
    for (const shop of copies.filter(({ metadata }) => metadata.namespace?.endsWith('-shop'))) {
      const login = copies.find(
        ({ metadata }) => metadata.namespace === shop.metadata.namespace?.replace(/shop$/, 'login'),
      );
      const isIntact = ({ metadata }: typeof shop): boolean =>
        region.api.get('Namespace', '', metadata.namespace ?? '')?.metadata.deletionTimestamp === undefined;
      if (login !== undefined && isIntact(login) && isIntact(shop))
        world.judge(
          'test-lacks-dependency',
          !admits(region.api, shop, login, PORT) && `${keyOf(shop)} cannot reach ${keyOf(login)}`,
        );
    }
    const blog = copies.find(({ metadata }) => metadata.namespace?.endsWith('-blog'));
    if (blog === undefined) continue;
    for (const other of copies.filter(({ metadata }) => /-(shop|login)$/.test(metadata.namespace ?? '')))
      world.judge(
        'other-team-admitted',
        admits(region.api, other, blog, PORT) &&
          `${keyOf(blog)} admits ${keyOf(other)}, which production does not`,
      );
  }
}
