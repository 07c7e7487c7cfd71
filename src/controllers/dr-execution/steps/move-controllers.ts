/** Finds the controllers without which a planned move would stop an application that the target cannot start or serve. */
import { needsOf, providerId } from '../../../domain/data/platform/needs.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { missingControllers } from '../../dr-scenario/feasibility/platform.ts';
import { readPlatform } from '../../dr-scenario/feasibility/platform-survey.ts';
import { unfinishedMembers } from '../group/members.ts';
import type { RestoreContext } from './in-region.ts';

/** The scenario's status is too old for this, because an add-on may have moved a moment ago. @throws KubeError */
export async function controllerProblems(
  source: Cluster,
  { point, target, world, deps }: Pick<RestoreContext, 'point' | 'target' | 'world' | 'deps'>,
  isAutoscaled: boolean,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { move } = world.plan;
  const tested = world.scenario.kind === 'accepted' ? world.scenario.proven?.withoutOperator : undefined;
  const needs = needsOf(point, tested).filter(({ impact }) => impact !== 'unmanaged');
  if (move === undefined || needs.length === 0) return [];
  const reading = { clock: deps.clock, signal };
  const platform = await readPlatform(source, reading);
  const members = await unfinishedMembers(world.execution, deps, signal);
  const order = deps.region?.order();
  const coming = new Set(
    [...members].flatMap((key) => order?.get(key)?.scenario.status.platform?.serves ?? []),
  );
  const own = new Set(point.captured.objects.map(({ key }) => key));
  const check = {
    ...reading,
    restored: point,
    recovery: target,
    originals: new Map(move.to.namespaces.map((name, index) => [name, move.from.namespaces[index] ?? name])),
    isBrought: (key: string) => own.has(key) || coming.has(providerId(key)),
    scalesFromZero: isAutoscaled && move.reversed === undefined,
  };
  // Where the application has run before, a controller that neither cluster shows runs outside them.
  const find = async (isFresh: boolean) =>
    (await missingControllers(needs, platform, { ...check, isFresh })).filter(
      ({ providers }) => providers.length > 0 || move.fenced !== true,
    );
  if ((await find(false)).length === 0) return [];
  return (await find(true)).map(
    ({ by, what }) => `${by} needs ${what}, which does not run there: install it, or move its scenario first`,
  );
}
