/** The output during an outage. The operator wrote the fixtures in the simulator: the time, then one object a line. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../../test/support/cli/program.ts';
import { manualClock } from '../../test/support/manual-clock.ts';
import type { StepStatus } from '../api/v1alpha1/dr-execution.ts';
import { instant, seconds } from '../domain/base/time.ts';
import { groupProgress } from './region/progress.ts';

type Edit = (json: string, copy: number) => string;

/** Multiplies the fixture's three scenarios. */
function during(stage: string, args: readonly string[], copies = 50, edit: Edit = (json) => json) {
  const file = join(import.meta.dirname, `../../test/fixtures/outage/${stage}.jsonl`);
  const [now, ...lines] = readFileSync(file, 'utf8').trim().split('\n');
  const objective = lines.flatMap((json) =>
    Array.from({ length: /"RegionHealth"|"scenario":"\*"/.test(json) ? 1 : copies }, (_, copy) =>
      JSON.parse(edit(copy === 0 ? json : json.replaceAll(/wiki-|checkout-api-/g, `$&${copy}-`), copy)),
    ),
  );
  return run(args, {
    objective,
    cli: { clock: { ...manualClock(instant(Number(now))), sleep: async () => {} } },
  });
}

function expectToFit(text: string): void {
  const lines = text.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(40);
  expect(lines.filter(({ length }) => length > 100)).toEqual([]);
}

test.each([
  ['down', ['failover required (150)', 'region failover west -n dr']],
  ['failing-over', ['cutover required (50)', 'failed (50)', 'Failing over (50)', 'switch-dns west-']],
  ['failed-over', ['failed (100)', 'not protected (50)', 'block traffic']],
])('status of 150 scenarios fits on a screen: %s', async (stage, facts) => {
  const { code, stdout } = await during(stage, ['status']);

  expect(code).toBe(0);
  expectToFit(stdout);
  for (const fact of facts) expect(stdout).toContain(fact);
});

test('many different errors hide no state', async () => {
  const { stdout } = await during('failing-over', ['status'], 50, (json, copy) =>
    json.replaceAll('StepsFailed', `Cause${copy}`),
  );

  expectToFit(stdout);
  expect(stdout.match(/\(50\)/g)).toHaveLength(3);
  expect(stdout).toContain('Not shown');
});

test('JSON and --list have every scenario', async () => {
  const { scenarios } = JSON.parse((await during('failing-over', ['status', '-o', 'json'], 5)).stdout);
  const { stdout } = await during('failing-over', ['status', '--list'], 5);

  expect(scenarios).toHaveLength(15);
  expect(scenarios).toContainEqual(
    expect.objectContaining({ state: 'DNS cutover required', awaitsDns: true, outage: 'west' }),
  );
  expect(stdout.match(/why:/g)).toHaveLength(15);
});

test("a scenario that waits for its turn in the region's failover needs no action", async () => {
  const { stdout } = await during('failing-over', ['status'], 1, (json) =>
    json.replace('"lastExecution":{"name":"wiki-7', '$&-gone'),
  );

  expect(stdout).toMatch(/^wiki-7 .*queued/m);
  expect(stdout).not.toContain('failover wiki-7');
});

test.each([
  { id: 'resume', kind: 'Resume', phase: 'Pending' },
  { id: 'restore/Job.batch/shop/import', kind: 'Restore', phase: 'Running', aside: true },
])('the step $id does not hide a waiting DNS cutover', async (step) => {
  const { stdout } = await during('failing-over', ['status', 'checkout-api-2'], 1, (json) =>
    json.includes('"partOf"') ? json.replace('"steps":[', `$&${JSON.stringify(step)},`) : json,
  );

  expect(stdout).toMatch(/next: .*switch-dns checkout-api-2/);
});

test('a scenario shows its fencing message once, and no test from the other region', async () => {
  const proven = { at: '2027-01-04T10:01:00Z', execution: 'audit', recoveryPoint: 'p', region: 'north' };
  const { stdout } = await during('failed-over', ['status', 'checkout-api-2'], 1, (json) =>
    json.replace('"activeRegion"', `"proven":${JSON.stringify(proven)},$&`),
  );

  expect(stdout.match(/split-brain risk/g)).toHaveLength(1);
  expect(stdout).toMatch(/^checkout-api-2 .* never$/m);
});

test('doctor reports an outage as one error, and an unrelated problem as another', async () => {
  const { code, stdout } = await during('down', ['doctor'], 5, (json, copy) =>
    copy === 1 ? json.replaceAll('RecoveryPointTooOld', 'RecoveryKeyMissing') : json,
  );

  expect(code).toBe(1);
  expect(stdout.match(/(?<=^ERROR +)(region|scenario)/gm)).toEqual(['region', 'scenario']);
  expect(stdout).toMatch(/so: .* and 11 more: region west has failed/);
});

test('doctor names the scenarios of a lost region before their conditions change', async () => {
  const { stdout } = await during('down', ['doctor'], 1, (json) =>
    JSON.stringify(JSON.parse(json.replaceAll('AtRisk', 'Protected')), (key, value) =>
      key === 'rpo'
        ? '24h'
        : key === 'conditions'
          ? value.filter(
              ({ type, status }: { type: string; status: string }) =>
                status === 'True' || ['Healthy', 'Reachable'].includes(type),
            )
          : value,
    ),
  );

  expect(stdout).toMatch(/so: +scenario .*west is down/);
  expect(stdout).not.toMatch(/^ok +scenarios/m);
});

test("a region's progress counts the scenarios, and gives each error once", async () => {
  const clock = manualClock();
  const lines: string[] = [];
  const show = groupProgress(clock, (text) => void lines.push(text));

  for (let ended = 0; ended <= 150; ended += 5) {
    show(
      Array.from(
        { length: 150 },
        (_, index): StepStatus => ({
          id: `scenario/dr/app-${index}`,
          kind: 'Scenario',
          phase: index < ended ? 'Failed' : 'Pending',
          cause: index === 149 ? 'AccessDenied' : 'StepsFailed',
          message: `app-${index}: ${index === 149 ? 'denied' : 'unschedulable'}`,
        }),
      ),
    );
    await clock.advance(seconds(1));
  }

  expect(lines.join('').match(/unschedulable|denied/g)).toEqual(['unschedulable', 'denied']);
  expect(lines).toHaveLength(5);
  expect(lines.at(-1)).toContain('150 FAILED');
});

test("a region's progress shows each of a few slow scenarios, although they use the same words", async () => {
  const clock = manualClock();
  const lines: string[] = [];
  const show = groupProgress(clock, (text) => void lines.push(text));
  const steps = ['kafka', 'rabbit', 'a', 'b', 'c', 'd'].map(
    (name, index): StepStatus => ({
      id: `scenario/dr/${name}`,
      kind: 'Scenario',
      phase: index < 2 ? 'Running' : 'Succeeded',
      appliedAt: '2026-03-01T12:00:00Z',
      message: `waiting for 3 Pods to terminate: ${name}/server-0`,
    }),
  );

  show(steps);
  await clock.advance(seconds(600));
  show(steps);

  expect(lines.join('').match(/\w+\/server-0/g)).toEqual(['kafka/server-0', 'rabbit/server-0']);
});
