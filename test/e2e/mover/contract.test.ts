/** The mover behind the engine, without an operator: nothing is pre-filled, so the restore downloads everything. */

import { afterAll, beforeAll, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { installRegion, OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { ensureBucket } from '../../../hack/harness/mover.ts';
import { createTransfers } from '../../../src/replication/volumes/transfers.ts';
import { systemClock as clock } from '../../../src/system/clock.ts';
import { createSlots } from '../../../src/system/runtime/slots.ts';
import { nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { quiet as log } from '../connect.ts';
import { getLab } from '../lab.ts';
import { expectMethodContract } from '../volumes/contract.ts';
import { specOf, type VolumesWorld, volumesWorld } from '../volumes/support.ts';
import { disableMover } from './support.ts';

let world: VolumesWorld;
beforeAll(async () => {
  await addOnPrograms(['restic']);
  world = await volumesWorld(await getLab(), { backend: 'separate' });
  for (const part of ['source', 'recovery'] as const)
    await installRegion(world.lab[part], part, ['mover.enabled=true']);
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await world?.end();
  await disableMover(await getLab());
});

test('it meets the contract of replication methods', async () => {
  const { objective } = world.lab;
  const { s3, store: place } = await ensureBucket(world.lab, 'contract');
  // The S3 server keeps each bucket as a folder.
  const store = directoryStore(`${s3.directory}/contract`);
  const secrets = async (name: string) =>
    JSON.parse(
      await objective.kubectl(['-n', OPERATOR_NAMESPACE, 'get', 'secret', name, '-o', 'jsonpath={.data}']),
    );
  const transfers = createTransfers(clock, () => undefined);
  const mover = {
    secrets,
    random: Math.random,
    slots: createSlots(),
    transfers,
    renewals: new Map(),
    autoscalingOf: () => undefined,
    store,
    bucket: place,
    clock,
    log,
  };
  const engine = nativeEngine({ store, clock, log, objective: 'e2e', mover });
  const spec = specOf(world, await world.namespace(), { store: place, volumes: { strategy: 'Mover' } });

  await expectMethodContract('Mover', { ...world, engine, spec });
});
