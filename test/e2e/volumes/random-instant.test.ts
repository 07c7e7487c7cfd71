/**
 * Measures data loss when the source fails at a random instant. Databases write while the real operator protects
 * each with its own scenario. Their region is then killed, and the operator fails over automatically. Every row older
 * than the recovery point must be restored byte for byte, and the reported loss must never be less than the real loss.
 *
 * A kill, a failover and a restart of the region take most of a minute, so five databases share each kill. Their
 * captures run one after another, so the kill hits each at a different stage of its cycle. Set
 * `ANTIPODE_TEST_KILLS=20` for more kills.
 */

import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim, applyTo, untilBound } from '../../../hack/harness/csi-claims.ts';
import { untilExecuted } from '../../../hack/harness/executions.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Writer } from '../../../hack/harness/writer.ts';
import { lossOf } from '../../../hack/harness/writer-rows.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { type Fields, fieldsAt } from '../../../src/api/fields.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { recordTiming } from '../../support/timing.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aRegionHealth,
  aScenario,
  conditionIn,
  FAILED_FOR,
  installOn,
  untilScenario,
} from '../support/antipode.ts';
import { countOf, randomFrom, seedOf } from './random.ts';
import { restoredRows, type VolumesWorld, volumesWorld } from './support.ts';

/** Twenty kills take about 15 minutes. */
const KILLS = countOf(process.env, 2);
const DATABASES = 5;
const ROWS_PER_SECOND = 25;
/** The kill happens within this many rows, which take longer to write than one capture interval. */
const SPAN = 8 * ROWS_PER_SECOND;

const seed = seedOf(process.env);
const random = randomFrom(seed);
const kills = Array.from({ length: KILLS }, (_, kill) => ({ kill, row: Math.floor(random() * SPAN) }));
/** The namespace of the scenarios in the objective cluster. */
const DR = `random-${seed.toString(36)}`;

interface Database {
  readonly namespace: string;
  readonly writer: Writer;
}

let lab: Lab;
let world: VolumesWorld;
let antipode: Antipode;
beforeAll(async () => {
  console.log(`kill times use SEED=${seed}`);
  lab = await getLab();
  world = await volumesWorld(lab, { backend: 'shared' });
  antipode = await installOn(lab);
  await apply(lab.objective, [aNamespace(DR), withFrequentProbes(lab.source)]);
}, ADD_ON_TIMEOUT_MS);
afterEach(async () => {
  await lab.objective.kubectl(['-n', DR, 'delete', 'drx,drs', '--all', '--wait=false']);
  await lab.source.start();
  await world.csi.source.start();
  await untilHealthy();
});
afterAll(async () => {
  await antipode?.remove();
  await world?.end();
});

test.each(kills)(
  `${DATABASES} databases whose region is killed, kill $kill, $row rows after all are protected`,
  { timeout: 600_000 },
  async ({ row }) => {
    const databases = await Promise.all(Array.from({ length: DATABASES }, aDatabase));
    await apply(
      lab.objective,
      databases.map(({ namespace }) =>
        aScenario(lab, {
          namespace: DR,
          name: namespace,
          namespaces: [namespace],
          spec: { failover: { mode: 'Automatic' } },
        }),
      ),
    );
    await Promise.all(databases.map(untilProtected));
    await databases[0]?.writer.reached(databases[0].writer.acknowledged.length + row);

    await Promise.all([
      ...databases.map(({ writer }) => writer.stop()),
      lab.source.kill(),
      world.csi.source.kill(),
    ]);
    const killedBy = Date.now();
    await Promise.all(databases.map((each) => expectLoss(each, killedBy)));
  },
);

/** Probes often: loss is counted up to the first failed probe, and a probe in flight may have to finish first. */
function withFrequentProbes(cluster: LabCluster): Fields {
  const region = aRegionHealth(cluster);
  return { ...region, spec: { ...fieldsAt(region, 'spec'), interval: '500ms', probeTimeout: '500ms' } };
}

/** Creates a database with its PVC, and starts a writer on the volume. */
async function aDatabase(): Promise<Database> {
  const namespace = await world.namespace();
  const labels = { app: 'db' };
  const containers = [{ name: 'db', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }];
  await applyTo(lab.source, [
    aClaim({ namespace, name: 'db' }),
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { namespace, name: 'db' },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers, volumes } },
      },
    },
  ]);
  await untilBound(lab.source, { namespace, name: 'db' });
  const path = await world.csi.source.volumePath(namespace, 'db');
  return { namespace, writer: await world.write(path, ROWS_PER_SECOND) };
}

async function untilProtected({ namespace }: Database): Promise<void> {
  await untilScenario(
    lab,
    antipode,
    { namespace: DR, name: namespace },
    'Protected with its data',
    (status) => {
      const data = conditionIn(status, 'VolumeDataProtected');
      const armed = conditionIn(status, 'AutomaticFailover');
      return status['phase'] === 'Protected' && data?.status === 'True' && armed?.status === 'True';
    },
    240,
  );
}

/**
 * Checks the restored rows and the reported loss. The real loss is known only within bounds: the region failed between
 * the writer's end and `killedBy`, and the snapshot was taken between the last restored row and the first lost one.
 * @param killedBy when the kill had completed, in milliseconds since the epoch
 */
async function expectLoss({ namespace, writer }: Database, killedBy: number): Promise<void> {
  const { plan, report } = await recovered(namespace);
  const found = await restoredRows(world, namespace, 'db');
  const instant = Date.parse(plan?.pointCapturedAt ?? '');
  const older = writer.acknowledged.filter(({ acknowledgedAt }) => acknowledgedAt < instant);
  expect(older.length).toBeGreaterThan(0);
  expect(found).toMatchObject({ corrupt: [], firstMissing: undefined });
  expect(lossOf(older, found)).toEqual({ rows: 0, milliseconds: 0, differs: false });
  expect(lossOf(writer.acknowledged, found).differs).toBe(false);

  const lost = writer.acknowledged.filter(({ number }) => number > (found.last?.number ?? 0));
  const least = (lost.at(-1)?.writtenAt ?? 0) - (lost[0]?.writtenAt ?? 0);
  const most = killedBy - (found.lastRowAt ?? Number.NaN);
  const reported = report?.achievedRpoMillis ?? Number.NaN;
  console.log(
    `${namespace}: ${lost.length} rows lost, covering ${least} to ${most} ms; reported ${reported} ms`,
  );
  expect(reported).toBeGreaterThanOrEqual(least);
  recordTiming('random kill: reported loss beyond real loss', reported - most);
}

async function recovered(namespace: string): Promise<DRExecutionStatus> {
  const key = { namespace: DR, scenario: namespace };
  const { status } = await untilExecuted(lab.objective, key, FAILED_FOR + 300).catch(
    async (error: unknown) => {
      const there = ['-n', namespace, 'get', 'pvc,volumesnapshot,volumesnapshotcontent,deploy', '-o', 'yaml'];
      console.log(
        await lab.objective.kubectl(['-n', DR, 'get', 'drs,drx', '-o', 'yaml']),
        await lab.recovery.kubectl(there),
        await antipode.log(),
      );
      throw error;
    },
  );
  expect(status.phase, status.message).toBe('Succeeded');
  expect(status.report?.warnings.join()).not.toContain('The data of');
  return status;
}

/** Waits until the source is Healthy, because only then can it be marked Failed again. */
async function untilHealthy(): Promise<void> {
  const { name } = lab.source;
  await waitFor({ what: `${name} to be Healthy again`, seconds: 120 }, async () => {
    const verdict = await lab.objective.kubectl(['get', 'rh', name, '-o', 'jsonpath={.status.verdict}']);
    return verdict === 'Healthy' ? true : undefined;
  });
}
