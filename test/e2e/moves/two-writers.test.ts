/**
 * Tests that two regions never both write once the old one can be fenced. It runs moves while regions are cut off and
 * operators crash or lose their lease. Set `SEED=7 ROUNDS=20` for a different, longer sequence.
 */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { aDeployment, BOTH_WAYS, removeFromRegions, type Scenario, scenarioOn } from './support.ts';
import { type Row, startWriters } from './writers.ts';

const NAMESPACE = 'two-writers';
const KEY = { namespace: 'two-writers-dr', name: 'writer' };
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;
let writers: Awaited<ReturnType<typeof startWriters>>;
let active: LabCluster;

const rounds = await fc.sample(
  fc.record({
    isLost: fc.boolean(),
    trouble: fc.constantFrom('crashes', 'is deposed'),
    afterSteps: fc.nat(4),
  }),
  { seed: Number(process.env['SEED'] ?? 76), numRuns: Number(process.env['ROUNDS'] ?? 4) },
);

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  scenario = scenarioOn(lab, antipode, KEY);
  active = lab.source;
  await apply(lab.source, [aNamespace(NAMESPACE), aDeployment(NAMESPACE, 'writer')]);
  await lab.source.kubectl(['-n', NAMESPACE, 'rollout', 'status', 'deployment/writer', '--timeout=120s']);
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE] }),
  ]);
  writers = await startWriters([lab.source, lab.recovery], NAMESPACE);
  await scenario.untilProtectedIn(active);
});

afterAll(async () => {
  await writers?.stop();
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
});

/** The time from the new region's first row to the old region's last row. It is negative if they did not overlap. */
function overlapOf(rows: readonly Row[], left: string): number {
  const first = rows.find(({ region }) => region !== left);
  const last = rows.findLast(({ region }) => region === left);
  if (first === undefined || last === undefined) throw new Error('one of the regions wrote no rows');
  return last.from - first.to;
}

test.for(rounds.map((round, index) => ({ ...round, name: `move-${index}` })))(
  'the regions overlap no longer than reported when the operator $trouble after $afterSteps steps of a move (region lost: $isLost)',
  async ({ name, isLost, trouble, afterSteps }) => {
    const left = active;
    active = left === lab.source ? lab.recovery : lab.source;
    await expect.poll(() => writers.rows.at(-1)?.region, { timeout: 30_000 }).toBe(left.name);
    const since = writers.rows.length - 1;
    if (isLost) await left.link.cut();

    await scenario.start(name, { kind: isLost ? 'Failover' : 'Switchover', from: left.name });
    await scenario.untilExecution(
      name,
      ({ progress = '', finishedAt }) =>
        finishedAt !== undefined || Number.parseInt(progress, 10) >= afterSteps,
    );
    const wake = trouble === 'crashes' ? await antipode.killAndRestart() : await antipode.depose();
    expect(await scenario.untilExecution(name)).toMatchObject({ phase: 'Succeeded' });
    await left.link.heal();
    await wake?.();
    const { divergence, placement } = await scenario.untilProtectedIn(active);

    const rows = writers.rows.slice(since);
    const closedAt = Date.parse(placement?.closedAt ?? '');
    expect(rows.findLast(({ region }) => region === left.name)?.from).toBeLessThanOrEqual(closedAt);
    expect(overlapOf(rows, left.name) >= 0).toBe(isLost);
    expect(overlapOf(rows, left.name)).toBeLessThan(isLost ? (divergence?.overlapMillis ?? 0) : 0);
  },
);
