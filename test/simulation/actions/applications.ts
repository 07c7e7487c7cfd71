/** Users create, change and delete namespaces, workloads, PVCs and files. */

import { arrayAt, fieldsAt, pick } from '../../../src/api/fields.ts';
import type { Disk } from '../data/disk.ts';
import { storedCopies } from '../data/repository.ts';
import { byUser, giveUp, newestCopy } from '../invariants/last-copy.ts';
import { expectNoPromise, untilCaptured } from '../invariants/needs.ts';
import { troubledApplications } from '../invariants/protection.ts';
import { START } from '../kernel/scheduler.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { APPLICATIONS, type Application } from '../sequence.ts';
import { claimsOf, createClaim, createWorkload, deploy, podSpec, VOLUMES_OF } from '../world/applications.ts';
import { dr } from '../world/cli.ts';
import { documentSetOf, mapFiles } from '../world/content.ts';
import { deployDatabase } from '../world/database.ts';
import { deployLayout, layoutVolumes } from '../world/layouts.ts';
import { isGenerated, movesOf, scenarios, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Action, type Actions, type Choice, choice, forEachApplication } from './action.ts';

const EXTRA_VOLUME = 'archive';

export function deployApplication(world: World, application: Application, region = world.regions[0]): void {
  const { truth, setup } = world;
  deploy(region, application, setup);
  if (setup.database === 'cluster' && application === 'login') deployDatabase(region, setup);
  const hasLayout = application === 'login' && setup.layout !== 'single';
  if (hasLayout && setup.addOn === 'none') deployLayout(region, setup);
  truth.retired.delete(application);
  truth.deployedAt.set(application, world.now);
  for (const volume of hasLayout ? layoutVolumes(setup) : VOLUMES_OF[application])
    truth.newVolumes.add(`${application}/${volume}`);
}

/** @param claim undefined removes the volume */
function mount(
  home: ModelCluster,
  application: Application,
  volume: string,
  claim: string | undefined,
): void {
  const [claims, web] = [claimsOf(home, application), home.api.get('Deployment', application, 'web')];
  if (claim === undefined) claims.delete(volume);
  else claims.set(volume, claim);
  if (web === undefined) return;
  // Without its requests, the Pod would get a LimitRange's default, which an exact quota refuses.
  const [main] = arrayAt(web, 'spec', 'template', 'spec', 'containers');
  const spec = podSpec(claims, pick(fieldsAt(main), ['resources']));
  home.api.patch(web, { spec: { template: { spec } } });
}

const hasDeployment = ({ api }: ModelCluster, application: Application): boolean =>
  api.get('Deployment', application, 'web') !== undefined;

interface Volume {
  readonly application: Application;
  readonly home: ModelCluster;
  readonly name: string;
  readonly claim: string;
  readonly disk: Disk;
}

export const forEachVolume = (
  offer: (world: World, volume: Volume) => readonly Choice[] | false,
): Action['choices'] =>
  forEachApplication((world, application, home) =>
    [...claimsOf(home, application)].flatMap(([name, claim]) => {
      const disk = home.diskOf(application, claim);
      const choices = (disk !== undefined && offer(world, { application, home, name, claim, disk })) || [];
      return choices.map(({ label, run }) => ({ label: `${name} ${label}`, run }));
    }),
  );

function addVolume({ truth }: World, application: Application, home: ModelCluster): void {
  createClaim(home, application, EXTRA_VOLUME);
  truth.newVolumes.add(`${application}/${EXTRA_VOLUME}`);
  mount(home, application, EXTRA_VOLUME, EXTRA_VOLUME);
}

export const APPLICATION_ACTIONS: Actions = {
  'create-namespace': {
    choices: (world) =>
      APPLICATIONS.filter((name) =>
        world.regions.every(
          (region) => !region.isDown && region.api.get('Namespace', '', name) === undefined,
        ),
      ).flatMap((name) => choice(name, () => deployApplication(world, name))),
  },
  // Only for stored sequences in which a policy's applications have moved.
  'create-namespace-after-move': {
    weight: 0,
    choices: (world) =>
      APPLICATIONS.filter((name) => !world.truth.deployedAt.has(name)).flatMap((name) =>
        choice(name, async () => {
          deployApplication(world, name, world.regions[1]);
          const hasPoint = await world.until(90, () =>
            scenariosOf(world, name).some(({ status }) => status?.recoveryPoint !== undefined),
          );
          world.judge(
            'not-protected-again',
            !hasPoint && `no policy has protected the new namespace ${name}`,
          );
        }),
      ),
  },
  'delete-namespace': {
    choices: forEachApplication((world, application, home) => {
      const namespace = home.api.get('Namespace', '', application);
      // Otherwise the user cannot know that this retires the application.
      if (namespace === undefined || world.otherRegion(home).isDown || movesOf(world, application).length > 0)
        return false;
      return choice('', () => {
        giveUp(world, `${application}/`);
        world.truth.hasDeletions.add(application);
        const wasProtected = scenariosOf(world, application).every(
          ({ status }) => status?.phase === 'Protected',
        );
        world.truth.retired.set(application, {
          at: world.now,
          region: home,
          wasProtected,
          isAnnounced: false,
        });
        home.api.remove(namespace);
      });
    }),
  },
  'edit-settings': {
    choices: forEachApplication((world, application, { api }) => {
      const settings = api.get('ConfigMap', application, 'settings');
      return (
        settings !== undefined &&
        choice('', () => void api.patch(settings, { data: { VERSION: String(world.now - START) } }))
      );
    }),
  },
  // Running Pods keep their environment, so only a recovery would notice that the ConfigMap is gone.
  'mislay-settings': {
    weight: 0.5,
    choices: forEachApplication((world, application, home) => {
      const settings = home.api.get('ConfigMap', application, 'settings');
      const isCalm =
        world.faults.quietSeconds() > 0 &&
        unfinished(world).length === 0 &&
        troubledApplications(world).length === 0;
      if (settings === undefined || !isCalm) return false;
      return choice('', async () => {
        home.api.remove(settings);
        await expectNoPromise(world, application, home);
        const { namespace = '', name, labels = {}, annotations = {} } = settings.metadata;
        home.api.create({ ...settings, metadata: { namespace, name, labels, annotations } });
        await untilCaptured(world, application);
      });
    }),
  },
  'create-workload': {
    choices: forEachApplication(
      (_world, application, home) =>
        home.api.get('Deployment', application, 'worker') === undefined &&
        choice('', () => createWorkload(home, application, 'worker', [])),
    ),
  },
  'delete-workload': {
    needs: ['create-workload'],
    weight: 0.5,
    choices: forEachApplication(({ truth }, application, { api }) => {
      const worker = api.get('Deployment', application, 'worker');
      return (
        worker !== undefined &&
        choice('', () => {
          truth.hasDeletions.add(application);
          api.remove(worker);
        })
      );
    }),
  },
  'restart-pods': {
    weight: 0.5,
    choices: forEachApplication((_world, application, { api }) =>
      choice('', () => {
        for (const pod of api.all('Pod', application)) if (pod.metadata.labels?.['app']) api.remove(pod);
      }),
    ),
  },
  'create-pvc': {
    choices: forEachApplication(
      (world, application, home) =>
        hasDeployment(home, application) &&
        home.api.get('PersistentVolumeClaim', application, EXTRA_VOLUME) === undefined &&
        choice('', () => addVolume(world, application, home)),
    ),
  },
  'create-uncopied-pvc': {
    weight: 0.3,
    choices: forEachApplication((world, application, home) => {
      const [scenario, other] = scenariosOf(world, application);
      if (scenario?.status?.phase !== 'Protected' || other !== undefined || isGenerated(scenario))
        return false;
      const { namespace = '', name } = scenario.metadata;
      const before = scenario.spec?.replication?.volumes?.claims ?? [];
      const setClaims = (claims: readonly object[]): void => {
        const current = world.objective.api.get('DRScenario', namespace, name);
        if (current) world.objective.api.patch(current, { spec: { replication: { volumes: { claims } } } });
      };
      return (
        world.faults.quietSeconds() > 0 &&
        hasDeployment(home, application) &&
        home.api.get('PersistentVolumeClaim', application, EXTRA_VOLUME) === undefined &&
        choice('', async () => {
          // No region has VolSync.
          setClaims([{ claim: `${application}/${EXTRA_VOLUME}`, strategy: 'VolSync' }, ...before]);
          addVolume(world, application, home);
          await world.wait(240);
          await dr(world, `test ${name} -n ${namespace}`);
          setClaims(before);
          await world.wait(120);
        })
      );
    }),
  },
  'delete-pvc': {
    choices: forEachVolume((world, { application, home, name, claim }) => {
      const pvc = home.api.get('PersistentVolumeClaim', application, claim);
      if (pvc === undefined || !hasDeployment(home, application)) return false;
      return choice('', () => {
        giveUp(world, `${application}/${name}#`);
        world.truth.hasDeletions.add(application);
        mount(home, application, name, undefined);
        home.api.remove(pvc);
      });
    }),
  },
  'mount-other-pvc': {
    needs: ['restore-copy'],
    choices: forEachVolume(
      (_world, { application, home, name, claim }) =>
        hasDeployment(home, application) &&
        home.api
          .all('PersistentVolumeClaim', application)
          .filter(
            ({ metadata }) =>
              metadata.name.startsWith(name) && metadata.name !== claim && !metadata.deletionTimestamp,
          )
          .flatMap(({ metadata }) =>
            choice(metadata.name, () => mount(home, application, name, metadata.name)),
          ),
    ),
  },
  'write-file': {
    choices: forEachVolume((world, { application, home, disk }) =>
      choice('', () => world.truth.write(home, application, disk, disk.files)),
    ),
  },
  'destroy-files': {
    weight: 3,
    choices: forEachVolume((world, { application, home, claim, disk }) => {
      const set = documentSetOf(disk.files) ?? '';
      const wanted = world.truth.wanted.get(set);
      if (wanted === undefined) return false;
      const encrypted = mapFiles(disk.files, ({ content }) => ({
        content: `encrypted ${content}`,
        modifiedAt: world.now,
      }));
      return Object.entries({ deleted: new Map(), encrypted }).flatMap(([label, files]) =>
        choice(label, () => {
          const copiedBy = scenarios(world)
            .filter((scenario) => {
              const copy = newestCopy(scenario, `${application}/${claim}`, storedCopies(world.bucket));
              return copy !== undefined && documentSetOf(copy.files) === set;
            })
            .map(({ metadata }) => metadata.uid);
          world.truth.hasDeletions.add(application);
          wanted.destroyed = { copiedBy, claim: `${application}/${claim}` };
          byUser(world, () => world.truth.write(home, application, disk, files));
        }),
      );
    }),
  },
};
