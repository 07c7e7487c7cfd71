/** An execution that resumes after a fault does nothing twice. */
import { applicationNamed, podsWantedBy } from '../world/applications.ts';
import { type Execution, isMove } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { fenceOf } from './fences.ts';

export function watchEffects(world: World): void {
  let pods: { readonly workload: string; readonly at: number }[] = [];
  const startedAt = new Map<string, number>();
  for (const region of world.regions)
    region.api.onChange(({ old, object: { kind, metadata } }) => {
      const { name } = region;
      // An operator replaces the Pod that it created from the Queue that an earlier move left.
      if (kind === 'Queue' && old !== undefined && old.metadata.generation !== metadata.generation)
        pods = pods.filter(({ workload }) => !workload.startsWith(`${name}/${metadata.namespace}/`));
      const isProbe = metadata.labels?.['antipode.dev/placeholder'] === 'probe';
      const application = applicationNamed(metadata.namespace);
      if (kind !== 'Pod' || old !== undefined || isProbe || application === undefined) return;
      // After an administrator has removed the fence, the controllers start the old Pods when their backoff ends.
      if (world.departures.of(region, application).removed === undefined || fenceOf(region, application))
        pods.push({ workload: `${name}/${metadata.namespace}/${metadata.labels?.['app']}`, at: world.now });
    });
  world.objective.api.onChange(({ old, object }) => {
    // The objective cluster is down while its etcd is restored.
    if (object.kind !== 'DRExecution' || world.objective.isDown) return;
    const [before, { metadata, spec, status }] = [
      (old as Execution | undefined)?.status,
      object as Execution,
    ];
    if (old === undefined) startedAt.set(metadata.uid, world.now);
    if (spec?.control?.retry !== undefined) return;
    const repeated = before?.steps?.find(
      ({ id, phase }) =>
        phase === 'Succeeded' && status?.steps?.some((step) => step.id === id && step.phase === 'Running'),
    );
    world.judge(
      'effect-repeated',
      repeated && `${metadata.name} runs its finished step ${repeated.id} again`,
    );
    const since = startedAt.get(metadata.uid) ?? 0;
    const hasMoved =
      isMove(object as Execution) && status?.phase === 'Succeeded' && before?.phase !== 'Succeeded';
    if (!hasMoved || world.lastActionAt > since + 1000) return;
    const web = `${status.plan?.recoveryRegion}/${spec?.scenario}/web`;
    const { length } = pods.filter(({ workload, at }) => workload === web && at > since);
    const target = world.regions.find(({ name }) => name === status.plan?.recoveryRegion);
    const set = target?.api.get('StatefulSet', spec?.scenario ?? '', 'web');
    const replicas = world.setup.database === 'cluster' ? 2 : set ? podsWantedBy(set) : 1;
    world.judge('effect-repeated', length > replicas && `${metadata.name} created ${length} Pods for ${web}`);
  });
}
