/** Random orders of `install` and `uninstall` from two objective clusters, with interruptions and changes during the prompt. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  Installation,
  install,
  OBJECTIVES,
  REGIONS,
  SYSTEM,
  uninstall,
} from '../../../test/support/cli/installation.ts';
import { textAt } from '../../api/fields.ts';
import { objectKey } from '../../api/object.ts';

const anyCommand = fc.record({
  verb: fc.constantFrom(install, install, uninstall),
  objective: fc.constantFrom(...OBJECTIVES),
  takeOver: fc.constantFrom(false, false, true),
  writes: fc.option(fc.nat(45), { nil: undefined, freq: 2 }),
});
type Command = typeof anyCommand extends fc.Arbitrary<infer Value> ? Value : never;
const anyStep = fc.record({
  command: anyCommand,
  meanwhile: fc.oneof(
    fc.constant(undefined),
    fc.constant(undefined),
    fc.constant('move' as const),
    anyCommand,
  ),
});

const lineOf = ({ verb, objective, takeOver }: Command) =>
  verb(`--objective ${objective}${takeOver ? ' --take-over' : ''}`);

const ownerOf = (world: Installation, region: string) =>
  textAt(world.get(region, 'ConfigMap', `${SYSTEM}/antipode-installation`), 'data', 'context');

/** Runs a command, and checks what must hold whether it succeeds, is refused or is interrupted. */
async function perform(world: Installation, command: Command, meanwhile?: Command | 'move'): Promise<void> {
  const { verb, objective, takeOver } = command;
  const observe = () => ({
    isForeign: REGIONS.some((region) => (ownerOf(world, region) ?? objective) !== objective),
    isMoving: world.all(objective, 'DRExecution').length > 0,
  });
  let before = observe();
  const { code, writes } = await world.run(lineOf(command), {
    writes: command.writes,
    onWrite: () => {
      const intruders = REGIONS.flatMap((region) =>
        OBJECTIVES.filter((one) => world.reaches(one, region) && ownerOf(world, region) !== one),
      );
      expect(intruders).toEqual([]);
    },
    meanwhile: async () => {
      if (typeof meanwhile === 'object') await perform(world, meanwhile);
      else if (meanwhile === 'move' && world.isRunning(objective)) world.startMove(objective);
      before = observe();
    },
  });
  const mustRefuse = (before.isForeign && !takeOver) || (before.isMoving && verb === uninstall);
  expect({ code, writes }).toMatchObject(mustRefuse ? { code: 1, writes: [] } : {});
  if (code === 0) expectResult(world, command);
}

function expectResult(world: Installation, { verb, objective }: Command): void {
  const isInstalled = verb === install;
  expect(world.isRunning(objective)).toBe(isInstalled);
  for (const region of REGIONS) {
    expect(world.reaches(objective, region)).toBe(isInstalled);
    expect(ownerOf(world, region)).toBe(isInstalled ? objective : undefined);
    expect(world.all(region, 'Secret').length > 0).toBe(isInstalled);
  }
}

test('a region never serves two operators, and a repeated command always finishes', {
  timeout: 300_000,
}, async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 3, maxLength: 8 }), anyCommand, async (steps, last) => {
      const world = new Installation();
      for (const { command, meanwhile } of steps) {
        await perform(world, command, meanwhile);
        for (const objective of OBJECTIVES)
          for (const move of world.all(objective, 'DRExecution')) world.in(objective).remove(objectKey(move));
      }

      const takeOver = REGIONS.some(
        (region) => (ownerOf(world, region) ?? last.objective) !== last.objective,
      );
      expect(await world.run(lineOf({ ...last, takeOver }))).toMatchObject({ code: 0 });
      expectResult(world, last);
    }),
    { numRuns: 30 },
  );
});

test.each([
  ['install', [], install()],
  ['a takeover', [install('--objective other')], install('--take-over')],
  ['uninstall', [install()], uninstall()],
])(
  '%s can be repeated after an interruption at any write',
  { timeout: 300_000 },
  async (_, earlier, line) => {
    const verb = line.startsWith('install') ? install : uninstall;
    for (let [writes, code] = [0, 1]; code !== 0; writes += 1) {
      const world = new Installation();
      for (const one of earlier) await world.run(one);
      ({ code } = await world.run(line, { writes }));

      expect(await world.run(line)).toMatchObject({ code: 0 });

      expectResult(world, { verb, objective: 'hub', takeOver: false, writes });
      for (const region of REGIONS) expect(world.reaches('other', region)).toBe(false);
      expect(writes).toBeLessThan(100);
    }
  },
);
