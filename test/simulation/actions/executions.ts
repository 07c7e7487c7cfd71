/** Users start, control and delete executions, of one scenario or of a region. */

import { expectReturn, recoverableDeletions } from '../invariants/deleted.ts';
import { readHistory, usablePoints } from '../invariants/history.ts';
import { expectLossFromRestore } from '../invariants/last-copy.ts';
import { announceReturn, readPreview } from '../invariants/one-region.ts';
import { restoreRecordName } from '../invariants/restores.ts';
import { claimsOf } from '../world/applications.ts';
import { REPLICA } from '../world/database.ts';
import { MOVER_NAMESPACE, OPERATOR_NAMESPACE } from '../world/installation.ts';
import {
  applicationOf,
  type Execution,
  executions,
  hasEnded,
  named,
  type Scenario,
  scenarios,
  unfinished,
} from '../world/resources.ts';
import type { World } from '../world/world.ts';
import {
  type Action,
  type Actions,
  type Choice,
  choice,
  forEachScenario,
  inObjective,
  start,
  succeeds,
} from './action.ts';

export const MOVES = ['switchover', 'failover', 'region-switchover', 'region-failover'];
const LONG_RUNNING = [...MOVES, 'test', 'region-test', 'restore-in-place'];

const isAway = ({ status }: Scenario): boolean => status?.activeRegion === 'north';

/** Offers the newest and the oldest point. An in-place restore has to name its point. */
function withPoint(world: World, scenario: Scenario, label: string, command: string): Choice[] {
  const points = usablePoints(world, scenario).map(({ metadata }) => metadata.name);
  const [oldest, second] = points;
  const newest = command.includes('--in-place') ? points.at(-1) : '';
  const withLoss = command.startsWith('failover') && scenario.status?.vanished?.point && points.at(-1);
  const run = (point: string) => () => {
    announceReturn(world, scenario);
    if (command.includes('--in-place')) expectLossFromRestore(world, scenario, point);
    return start(world, `${command} ${point && `--point ${point}`}`);
  };
  return [
    ...(newest === undefined ? [] : choice(label, run(newest))),
    ...(oldest && second ? choice(`${label} oldest`.trim(), run(oldest)) : []),
    ...(withLoss ? choice('despite loss', run(withLoss)) : []),
  ];
}

/** The PVCs in use, as arguments, by the name of their volume. */
function pvcsOf(world: World, scenario: Scenario): [volume: string, pvc: string][] {
  const application = applicationOf(scenario);
  if (application === undefined) return [];
  const claims = claimsOf(world.cluster(scenario.status?.activeRegion ?? 'west'), application);
  return [...claims].map(([volume, claim]) => [volume, `pvc/${application}/${claim}`]);
}

const labelOf = ({ spec }: Execution): string => `${spec?.kind} ${spec?.scenario}`;

const control = (
  command: string,
  needs: string[],
  applies = (_execution: Execution): boolean => true,
): Action => ({
  command,
  needs,
  choices: inObjective((world) =>
    unfinished(world)
      .filter(applies)
      .flatMap((execution) =>
        choice(labelOf(execution), () => succeeds(world, `${command} ${named(execution)}`)),
      ),
  ),
});

function regionOperation(kind: 'Test' | 'Failover' | 'Switchover' | 'Failback', flags: string): Action {
  const command = `region ${kind.toLowerCase()}`;
  const regionsFor = (all: readonly Scenario[]): string[] => {
    if (kind === 'Failback') return all.some(isAway) ? ['west'] : [];
    const active = new Set(all.flatMap(({ status }) => status?.activeRegion ?? []));
    return [...active].filter((region) => kind !== 'Switchover' || region === 'west');
  };
  return {
    command,
    kind,
    weight: ({ applications }) => (applications.length > 1 ? 5 : 0.5),
    choices: inObjective((world) =>
      regionsFor(scenarios(world)).flatMap((region) =>
        choice(region, async () => {
          const expected = flags.includes('--include-deleted') ? recoverableDeletions(world, region) : [];
          const outcome = await start(world, `${command} ${region} -A ${flags}`, (output) =>
            readPreview(world, output),
          );
          for (const application of expected) await expectReturn(world, application, region);
          return outcome;
        }),
      ),
    ),
  };
}

const plannedMove = (kind: 'Switchover' | 'Failback'): Action => ({
  command: kind.toLowerCase(),
  kind,
  weight: 3,
  choices: forEachScenario(
    (world, scenario) =>
      isAway(scenario) === (kind === 'Failback') &&
      choice('', () => {
        announceReturn(world, scenario);
        return start(world, `${kind.toLowerCase()} ${named(scenario)} --yes`);
      }),
  ),
});

const inspection = (command: 'diff' | 'files' | 'download'): Action => ({
  command,
  kind: 'Inspect',
  weight: 0.5,
  choices: forEachScenario((world, scenario) =>
    Object.entries({ oldest: 0, newest: -1 }).flatMap(([label, index]) => {
      const point = usablePoints(world, scenario).at(index);
      return point === undefined || (command !== 'diff' && !point.status?.claimsWithData)
        ? []
        : choice(label, () => readHistory(world, scenario, point, command));
    }),
  ),
});

export const EXECUTION_ACTIONS: Actions = {
  capture: {
    command: 'capture',
    kind: 'Capture',
    weight: 2,
    choices: forEachScenario((world, scenario) =>
      ['', '--keep'].flatMap((flag) =>
        choice(flag, () => start(world, `capture ${named(scenario)} ${flag}`)),
      ),
    ),
  },
  test: {
    command: 'test',
    kind: 'Test',
    choices: forEachScenario((world, scenario) =>
      ['', '--keep-for=2m'].flatMap((flag) =>
        choice(flag, () => start(world, `test ${named(scenario)} ${flag}`)),
      ),
    ),
  },
  failover: {
    command: 'failover',
    kind: 'Failover',
    weight: 2,
    choices: forEachScenario((world, scenario) =>
      withPoint(
        world,
        scenario,
        '',
        `failover ${named(scenario)} --from ${scenario.status?.activeRegion ?? 'west'} --yes`,
      ),
    ),
  },
  switchover: plannedMove('Switchover'),
  failback: { ...plannedMove('Failback'), needs: MOVES },
  'restore-objects': {
    command: 'restore',
    kind: 'Restore',
    choices: forEachScenario((world, scenario) => {
      const application = applicationOf(scenario);
      if (application === undefined) return false;
      const object = world.truth.retired.has(application)
        ? `Namespace/${application}`
        : `ConfigMap/${application}/settings`;
      return withPoint(world, scenario, object, `restore ${named(scenario)} ${object}`);
    }),
  },
  'restore-in-place': {
    command: 'restore',
    kind: 'Restore',
    weight: 2,
    choices: forEachScenario((world, scenario) => {
      const pvcs = pvcsOf(world, scenario).map(([, pvc]) => pvc);
      if (world.setup.database === 'cluster') pvcs.push(`pvc/login/data-${REPLICA}`);
      return (
        pvcs.length > 0 &&
        withPoint(world, scenario, '', `restore ${named(scenario)} ${pvcs.join(' ')} --in-place --yes`)
      );
    }),
  },
  'restore-copy': {
    command: 'restore',
    kind: 'Restore',
    choices: forEachScenario((world, scenario) =>
      pvcsOf(world, scenario).flatMap(([volume, pvc]) =>
        withPoint(world, scenario, volume, `restore ${named(scenario)} ${pvc} --copy-to ${volume}-copy`),
      ),
    ),
  },
  'damage-restore-record': {
    needs: ['restore-in-place'],
    weight: 0.3,
    choices: forEachScenario((world, scenario) => {
      const region = world.cluster(scenario.status?.activeRegion ?? 'west');
      const metadata = { namespace: MOVER_NAMESPACE, name: restoreRecordName(scenario) };
      // The engineer on call does not rebind the PVCs of a swap, so only a leftover record is damaged.
      return (
        !region.isDown &&
        pvcsOf(world, scenario).length > 0 &&
        choice('', () => {
          const record = region.api.create({ kind: 'ConfigMap', metadata, data: { record: '{' } });
          world.lastEditAt = world.now;
          // No status reports it once its scenario has moved or was deleted.
          const removeOnceUnreported = (): void => {
            const left = region.api.get('ConfigMap', metadata.namespace, metadata.name);
            const isReported = scenarios(world).some(({ status }) => status?.unsettledRestore?.obstacle);
            if (left?.metadata.uid !== record.metadata.uid) return;
            if (isReported) world.scheduler.after(300_000, removeOnceUnreported);
            else region.api.remove(left);
          };
          world.scheduler.after(300_000, removeOnceUnreported);
        })
      );
    }),
  },
  undo: {
    command: 'undo',
    kind: 'Restore',
    needs: ['restore-in-place'],
    choices: inObjective((world) =>
      executions(world)
        .filter((execution) => execution.spec?.inPlace === true && hasEnded(execution))
        .flatMap((execution) =>
          choice(labelOf(execution), () => start(world, `undo ${named(execution)} --yes`)),
        ),
    ),
  },
  diff: inspection('diff'),
  files: inspection('files'),
  download: inspection('download'),
  'region-test': regionOperation('Test', ''),
  'region-test-kept': { ...regionOperation('Test', '--keep-for=2m'), weight: 0.5 },
  'request-region-switchover': {
    kind: 'Switchover',
    weight: 0.3,
    choices: inObjective((world) =>
      choice('', () => {
        world.objective.api.create({
          kind: 'DRExecution',
          metadata: { namespace: OPERATOR_NAMESPACE, generateName: 'west-requested-' },
          spec: {
            scenario: '*',
            kind: 'Switchover',
            group: { region: 'west', allNamespaces: true },
            approval: 'Required',
          },
        });
      }),
    ),
  },
  'region-failover': regionOperation('Failover', '--yes'),
  'region-failover-with-deleted': {
    ...regionOperation('Failover', '--yes --include-deleted'),
    needs: ['delete-namespace'],
  },
  'region-switchover': regionOperation('Switchover', '--yes'),
  'region-failback': { ...regionOperation('Failback', '--yes'), needs: MOVES },
  'request-failover': {
    kind: 'Failover',
    weight: 0.3,
    choices: forEachScenario((world, scenario) =>
      choice('', () => {
        const { namespace, name } = scenario.metadata;
        announceReturn(world, scenario);
        world.objective.api.create({
          kind: 'DRExecution',
          metadata: { namespace, generateName: `${name}-requested-` },
          spec: { scenario: name, kind: 'Failover', approval: 'Required' },
        });
      }),
    ),
  },
  // The move then reserves its volumes, but cannot create their PVCs.
  'delete-target-namespace': {
    weight: 0,
    choices: forEachScenario((world, scenario) =>
      choice('', () => {
        const { api } = world.otherRegion(world.cluster(scenario.status?.activeRegion ?? 'west'));
        const namespace = api.get('Namespace', '', applicationOf(scenario) ?? '');
        if (namespace !== undefined) api.remove(namespace);
        return namespace !== undefined;
      }),
    ),
  },
  pause: control('pause', LONG_RUNNING),
  resume: control('resume', ['pause'], ({ spec }) => spec?.control?.paused === true),
  cancel: control('cancel', LONG_RUNNING),
  retry: control('retry', LONG_RUNNING),
  approve: control(
    'approve',
    ['request-failover', 'request-region-switchover'],
    ({ spec }) => spec?.approval === 'Required',
  ),
  'switch-dns': {
    ...control(
      'switch-dns',
      MOVES,
      ({ spec, status }) => status?.plan?.namesOnRequest === true || spec?.group !== undefined,
    ),
    weight: ({ cutover, protection }) => (cutover === 'OnRequest' && protection !== 'policy' ? 8 : 0),
  },
  skip: {
    command: 'skip',
    needs: MOVES,
    choices: inObjective((world) =>
      unfinished(world).flatMap((execution) =>
        (execution.status?.steps ?? [])
          // Without its other steps, an application would stay incomplete at the user's request.
          .filter(({ id = '', phase }) => phase !== 'Succeeded' && /^(dns|scenario)|worker/.test(id))
          .flatMap(({ id }) =>
            choice(`${labelOf(execution)} ${id}`, () =>
              succeeds(world, `skip ${named(execution)} ${id} --comment stuck`),
            ),
          ),
      ),
    ),
  },
  'delete-execution': {
    needs: LONG_RUNNING,
    choices: inObjective((world) =>
      executions(world).flatMap((execution) =>
        choice(labelOf(execution), () => world.objective.api.remove(execution)),
      ),
    ),
  },
};
