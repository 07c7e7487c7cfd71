/** Tests a full failover with real Velero: the operator protects a shop, its region is killed, and it is restored. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { type ExecutionSight, untilExecuted } from '../../../hack/harness/executions.ts';
import { runCli } from '../../../hack/harness/mover.ts';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { at } from '../../../src/api/fields.ts';
import { recordTiming } from '../../support/timing.ts';
import { apply as applyObjects } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  FAILED_FOR,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';
import {
  application,
  removeApplication,
  storeSecret,
  storeSpec,
  veleroNames,
  veleroWorld,
  type World,
} from './support.ts';

/** Unique, because an attached lab keeps the objects of earlier runs. */
const RUN = Date.now().toString(36);
const KEY = { namespace: `velero-dr-${RUN}`, scenario: 'shop' };
const MANUAL = `by-hand-${RUN}`;

let lab: Lab;
let world: World;
let antipode: Antipode;
let shop: Shop;
let execution: ExecutionSight;
let imported: ExecutionSight;

beforeAll(async () => {
  lab = await getLab();
  shop = await loadShop(`velero-shop-${RUN}`);
  await deployShop(lab.source, shop);
  await applyObjects(lab.source, ...application(MANUAL));
  world = await veleroWorld(lab);
  // Velero discovers new kinds at startup and every five minutes.
  await world.velero.source.stop();
  await world.velero.source.start();
  antipode = await installOn(lab, { regionValues: ['velero.enabled=true'] });
  const { s3, source } = world.velero;
  await source.cli(['backup', 'create', MANUAL, '--include-namespaces', MANUAL, '--wait']);
  const replication = { store: { s3: storeSpec(s3.endpoint) } };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    storeSecret(s3),
    aScenario(lab, {
      namespace: KEY.namespace,
      name: KEY.scenario,
      namespaces: shop.namespaces,
      spec: {
        objectives: { rpo: '2m', rto: '5m' },
        replication: { ...replication, engine: 'velero', volumes: { strategy: 'Exclude' } },
        failover: { mode: 'Automatic' },
      },
    }),
    aScenario(lab, {
      namespace: KEY.namespace,
      name: 'by-hand',
      namespaces: [MANUAL],
      spec: { replication: { ...replication, volumes: { strategy: 'Exclude' } } },
    }),
  ]);
  for (const name of [KEY.scenario, 'by-hand'])
    await untilScenario(lab, antipode, { namespace: KEY.namespace, name }, 'Protected', isProtected, 300);
  await lab.source.kill();
  execution = await untilExecuted(lab.objective, KEY, FAILED_FOR + 600).catch(async (error: unknown) => {
    console.log(
      await lab.objective.kubectl(['-n', KEY.namespace, 'get', 'drs,drx', '-o', 'yaml']),
      (await antipode.log()).slice(-8000),
    );
    throw error;
  });
  const failOverFromBackup = async () => {
    await apply(lab.objective, [
      {
        apiVersion: 'antipode.dev/v1alpha1',
        kind: 'DRExecution',
        metadata: { name: 'from-velero', namespace: KEY.namespace },
        spec: { scenario: 'by-hand', kind: 'Failover', recoveryPoint: MANUAL, reason: 'a test' },
      },
    ]);
    return untilExecuted(lab.objective, { ...KEY, scenario: 'by-hand' }, 300);
  };
  // Velero's backups are not signed, so the refusal names the digest to trust.
  const { status } = await failOverFromBackup();
  await runCli(lab, 'key', 'trust', /sha256:\w+/.exec(status.message ?? '')?.[0] ?? '');
  await lab.objective.kubectl(['-n', KEY.namespace, 'delete', 'drexecution', 'from-velero']);
  await antipode.killAndRestart();
  imported = await failOverFromBackup();
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await lab?.source.start();
  if (lab === undefined) return;
  for (const cluster of [lab.source, lab.recovery]) {
    await removeApplication(cluster, MANUAL);
    await cluster.kubectl([
      'delete',
      'namespace',
      ...(shop?.namespaces ?? []),
      '--ignore-not-found',
      '--wait=false',
    ]);
  }
});

describe('a shop that Velero protects', () => {
  it('is recovered', () => {
    expect(execution.status.message).toBeDefined();
    expect(execution.status.phase).toBe('Succeeded');
    recordTiming('failover with Velero: achieved RTO', Number(execution.status.report?.achievedRtoMillis));
    recordTiming('failover with Velero: achieved RPO', Number(execution.status.report?.achievedRpoMillis));
  });

  it('is restored by Velero in dependency order', async () => {
    const steps = new Map((execution.status.steps ?? []).map((step) => [step.id, step]));
    let compared = 0;
    for (const step of steps.values())
      for (const need of step.needs ?? []) {
        compared += 1;
        const ready = Date.parse(steps.get(need)?.finishedAt ?? '');
        expect(ready, `${step.id} needs ${need}`).toBeLessThanOrEqual(Date.parse(step.startedAt ?? ''));
      }
    expect(compared).toBeGreaterThan(20);
    const [front] = shop.namespaces;
    const label = '-o=jsonpath={.metadata.labels.velero\\.io/restore-name}';
    const restore = await lab.recovery.kubectl(['-n', front, 'get', 'deployment/web', label]);
    expect(restore).toContain(execution.status.plan?.recoveryPoint);
    await lab.recovery.kubectl(['-n', front, 'rollout', 'status', 'deployment/web', '--timeout=120s']);
  });

  it('leaves no Restores or temporary backups behind', async () => {
    const point = execution.status.plan?.recoveryPoint ?? 'none';
    const { signal } = new AbortController();
    // Velero removes a Restore shortly after its deletion is requested.
    await waitFor({ what: 'the restores to be removed', seconds: 120 }, async () => {
      const restores = await veleroNames(lab.recovery, 'restores');
      expect(restores.filter((name) => name.startsWith(point))).toEqual([]);
      expect(await world.store.list(`velero/backups/${point}-`, signal)).toEqual([]);
      return true;
    });
  });

  it('warns that the volume data was not restored', () => {
    expect(execution.status.report?.warnings.join('\n')).toContain(
      `PersistentVolumeClaim/${shop.namespaces[1]}/data-db-0`,
    );
  });

  it('moves to the recovery region', async () => {
    const key = { namespace: KEY.namespace, name: KEY.scenario };
    const status = await untilScenario(
      lab,
      antipode,
      key,
      'reversed',
      (seen) => at(seen, 'placement', 'reversed') !== undefined,
    );
    expect(status['phase']).not.toBe('Protected');
    expect(conditionIn(status, 'Fenced')).toMatchObject({ status: 'False', reason: 'RegionSilent' });
  });
});

describe('a DRExecution that names a manually created backup', () => {
  it('restores that backup', async () => {
    expect(imported.status.message).toBeDefined();
    expect(imported.status.phase).toBe('Succeeded');
    expect(imported.status.plan?.recoveryPoint).toBe(MANUAL);
    const value = ['-n', MANUAL, 'get', 'configmap/settings', '-o', 'jsonpath={.data.colour}'];
    expect(await lab.recovery.kubectl(value)).toBe('green');
  });
});
