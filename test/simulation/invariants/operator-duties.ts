/** An operator finds its CRDs when it starts, and an application that needs it is neither green nor moved without it. */
import { ADD_ON, hasAddOn } from '../world/add-on.ts';
import { TOPIC_CRD } from '../world/add-on-duties.ts';
import { type Execution, hasEnded, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';

export function watchDuties(world: World): void {
  const [, north] = world.regions;
  north.api.onChange(({ old, object }) => {
    // Its Pod may start at any moment from now on.
    const isCreated =
      old === undefined && object.kind === 'Deployment' && object.metadata.namespace === ADD_ON;
    if (!isCreated || world.setup.addOn !== 'scenario') return;
    const isAwaited = (world.objective.api.all('DRExecution') as readonly Execution[])
      .filter((execution) => !hasEnded(execution))
      .flatMap(({ status }) => status?.steps ?? [])
      .some(({ id, phase }) => id?.endsWith(`/${TOPIC_CRD}`) === true && phase !== 'Succeeded');
    world.judge(
      'started-before-crds',
      (isAwaited || north.api.get('CustomResourceDefinition', '', TOPIC_CRD) === undefined) &&
        `${ADD_ON} was created in north before the CRD ${TOPIC_CRD} was established`,
    );
  });
  world.objective.api.onChange(({ object }) => {
    if (world.setup.addOn !== 'missing' || hasAddOn(north)) return;
    if (object.kind === 'DRScenario')
      world.judge(
        'operator-gap-hidden',
        scenariosOf(world, 'login').some(
          ({ status }) => status?.phase === 'Protected' && status.feasibility?.accepted !== undefined,
        ) && `login is Protected, although only ${ADD_ON} routes its traffic, and north lacks it`,
      );
    if (object.kind !== 'DRExecution') return;
    const { spec, status } = object as Execution;
    if (spec?.kind === 'Switchover' && spec.scenario === 'login')
      world.judge(
        'operator-gap-hidden',
        (status?.steps ?? []).some(({ kind, phase }) => kind === 'Restore' && phase === 'Running') &&
          `${object.metadata.name} has stopped login, although north lacks ${ADD_ON}`,
      );
  });
}
