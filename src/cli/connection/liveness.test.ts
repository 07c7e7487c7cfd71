import { describe, expect, it } from 'vitest';
import { fakeCluster } from '../../../test/support/cli/clusters.ts';
import { run, scenario } from '../../../test/support/cli/program.ts';
import { ago, aLease, checkedRegion, NOW, writtenScenario } from '../../../test/support/liveness.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { instant, type Millis, tick } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';

const BANNER = /^STALE: .*\n.*\n.*doctor\n.*recover --help\n/;
const silentFor = (age: number) => [aLease(age), checkedRegion('eu-west', age), scenario()];
const [live, dead] = [silentFor(1), silentFor(120)];

describe('with a dead operator', () => {
  it.each(['status', 'status shop', 'status --watch'])('%s begins with the warning', async (command) => {
    const ended = await run(command.split(' '), { objective: dead, pauses: 1 });

    expect(ended).toMatchObject({ code: 0, stdout: expect.stringMatching(BANNER), stderr: '' });
  });

  it.each([
    'points shop',
    'graph shop',
    'test shop --no-wait -o json',
    'failover shop --yes --no-wait',
    'notify test',
  ])('%s warns first, and keeps its output and exit code', async (command) => {
    const { code, stdout, stderr } = await run(command.split(' '), { objective: live });

    const ended = await run(command.split(' '), { objective: dead });

    expect(stderr).not.toContain('STALE');
    expect(ended).toMatchObject({ code, stdout, stderr: expect.stringMatching(BANNER) });
  });

  it('the JSON of status differs only in liveness', async () => {
    const before = await run(['status', '-o', 'json'], { objective: live });
    const { stdout, stderr } = await run(['status', '-o', 'json'], { objective: dead });

    expect(JSON.parse(stdout)).toMatchObject({ ...JSON.parse(before.stdout), liveness: { state: 'Stale' } });
    expect(stderr).toMatch(BANNER);
  });

  it.each([[['Lease']], [['Lease', 'RegionHealth']]])('a user without %j is warned', async (forbidden) => {
    const objective = [...dead.slice(0, 2), writtenScenario(120, { replication: { nextAt: ago(100) } })];

    const status = await run(['status'], { objective, options: { forbidden } });
    const doctor = await run(['doctor', '-o', 'json'], { objective, options: { forbidden } });

    expect(status.stdout).toMatch(BANNER);
    expect(JSON.parse(doctor.stdout).findings[0]).toMatchObject({ about: 'operator', state: 'Wrong' });
  });

  it('a user without any evidence learns which permission is missing', async () => {
    const { stderr } = await run(['status'], {
      objective: dead,
      options: { forbidden: ['Lease', 'RegionHealth'] },
    });

    expect(stderr).toMatch(/stale.*leases/);
  });

  it('a waiting command reports the outage and its end once each', async () => {
    let waited = 0;
    const course = [...Array.from({ length: 120 }, () => ({ phase: 'Running' })), { phase: 'Succeeded' }];
    const { cluster } = fakeCluster('objective', live, { course });
    const get: Cluster['get'] = async (type, key, signal) =>
      type.kind === 'Lease' && waited > 15_000 && waited < 45_000
        ? aLease(20)
        : cluster.get(type, key, signal);
    const clock = {
      ...manualClock(NOW),
      tick: () => tick(waited),
      sleep: async (time: Millis) => void (waited += time),
    };

    const { stderr } = await run(['test', 'shop'], { cli: { clock, connect: () => ({ ...cluster, get }) } });

    expect(stderr.match(/STALE|running again/g)).toEqual(['STALE', 'running again']);
  });
});

it.each([-3600, 3600])('a local clock that is off by %d s does not change the result', async (skew) => {
  const world = { options: { time: ago(0) }, cli: { clock: manualClock(instant(NOW + skew * 1000)) } };

  expect(await run(['status'], { ...world, objective: live })).toMatchObject({
    stdout: expect.not.stringContaining('STALE'),
    stderr: expect.stringContaining('NTP'),
  });
  expect((await run(['status'], { ...world, objective: dead })).stdout).toMatch(BANNER);
});
