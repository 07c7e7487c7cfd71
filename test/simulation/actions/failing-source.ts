/** A source fails while a failover fences or captures it. Independent steps would seldom hit that short period. */

import { announceReturn } from '../invariants/one-region.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { workloadsOf } from '../world/applications.ts';
import { applicationOf, executions, movesOf, named } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Actions, choice, forEachScenario, start } from './action.ts';
import { cutPower } from './outages.ts';

const SECONDS = 100;

const FAULTS: Readonly<Record<string, (world: World, source: ModelCluster) => void>> = {
  slow: ({ faults }, { name }) => faults.begin(`slow ${name}`, SECONDS),
  hanging: ({ faults }, { name }) => faults.begin(`partition ${name}`, SECONDS),
  lost: (world, source) => cutPower(world, source, SECONDS),
  // Its API server works, but no Pod can start, so neither can the mover.
  'half-down': ({ faults }, source) => {
    source.podCapacity = 0;
    faults.begin(`no podCapacity in ${source.name}`, SECONDS, () => (source.podCapacity = Infinity));
  },
};

export const FAILING_SOURCE_ACTIONS: Actions = {
  // Only stored sequences use it: a capture between its two halves would record the stopped application.
  'stop-source-and-fail-over': {
    weight: 0,
    choices: forEachScenario((world, scenario) => {
      const application = applicationOf(scenario);
      const source = world.cluster(scenario.status?.activeRegion ?? 'west');
      if (application === undefined || source.isDown) return false;
      return ['scale', 'delete'].flatMap((how) =>
        choice(how, async () => {
          const workloads = workloadsOf(source, application);
          for (const workload of workloads)
            if (how === 'delete') source.api.remove(workload);
            else source.api.patch(workload, { spec: { replicas: 0 } });
          const outcome = await start(world, `failover ${named(scenario)} --from ${source.name} --yes`);
          await world.until(120, () => movesOf(world, application).length === 0);
          const started = workloadsOf(world.otherRegion(source), application);
          world.judge('not-recovered', started.length < workloads.length && 'the failover started nothing');
          return outcome;
        }),
      );
    }),
  },
  // Only stored sequences use it, because the user's own deletion makes both regions run the application.
  'pass-fence-after-final-capture': {
    weight: 0,
    choices: forEachScenario((world, scenario) => {
      const [application, { api }] = [applicationOf(scenario), world.cluster('west')];
      return (
        application !== undefined &&
        choice('', async () => {
          await start(world, `switchover ${named(scenario)} --yes`);
          const steps = () => movesOf(world, application)[0]?.status?.steps ?? [];
          await world.until(
            60,
            () => steps().some(({ id, phase }) => id === 'capture' && phase === 'Succeeded'),
            0.05,
          );
          for (const binding of api.all('ValidatingAdmissionPolicyBinding')) api.remove(binding);
          world.unfencedAt.set(application, world.now);
          // The operator must not write the fence again before the ReplicaSet has created a Pod.
          world.faults.begin('slow west', 3);
          // The report is under test, so the target starts only after that Pod has ended.
          world.faults.begin('slow north', 15);
          // Once the API server has dropped the binding, a change ends the ReplicaSet's backoff.
          await world.wait(1.2);
          for (const replicaSet of api.all('ReplicaSet', application))
            api.patch(replicaSet, { metadata: { annotations: { touched: 'true' } } });
          await world.until(10, () => api.all('Pod', application).length > 0, 0.05);
          if (api.all('Pod', application).length === 0)
            throw new Error('no Pod has passed the fence: adapt the steps');
          await world.until(120, () => movesOf(world, application).length === 0);
          const isLossless = executions(world).some(({ status }) => status?.report?.lossless === true);
          world.judge('loss-understated', isLossless && 'a Pod ran in the source after the final capture');
        })
      );
    }),
  },
  'fail-source-of-failover': {
    weight: 3,
    choices: forEachScenario((world, scenario) => {
      const application = applicationOf(scenario);
      const source = world.cluster(scenario.status?.activeRegion ?? 'west');
      if (application === undefined || source.isDown || movesOf(world, application).length > 0) return false;
      const isAt = (id: string): boolean =>
        movesOf(world, application).some(({ status }) =>
          status?.steps?.some((step) => step.id === id && step.phase === 'Running'),
        );
      return Object.entries(FAULTS).flatMap(([how, fail]) =>
        ['close', 'capture'].flatMap((step) =>
          choice(`${how} ${step}`, async () => {
            announceReturn(world, scenario);
            const outcome = await start(world, `failover ${named(scenario)} --from ${source.name} --yes`);
            if (!(await world.until(60, () => world.objective.isDown || isAt(step), 0.05))) return false;
            if (step === 'capture') await world.wait(0.5);
            if (!source.isDown) fail(world, source);
            return outcome;
          }),
        ),
      );
    }),
  },
};
