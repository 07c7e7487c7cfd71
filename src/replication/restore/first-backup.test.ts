/** Tests that MariaDB's operator finds no reason to load a first backup over restored data. */
import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { arrayAt, at, textAt } from '../../api/fields.ts';
import { objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL } from '../../api/ownership.ts';
import type { RestoreOptions } from '../apply-outcome.ts';
import { restoreObjects } from './restore.ts';
import { Target } from './target.ts';
import { transferFields } from './transfer-fields.ts';

const PVC = 'PersistentVolumeClaim/shop/storage-db-0';
const bootstrapFrom = { backupRef: { name: 'migration' } };
const loaded = (status: string) => ({ conditions: [{ type: 'BackupRestored', status }] });
const aMariaDb = (fields: object = {}) =>
  anObject('MariaDB', 'shop/db', {
    apiVersion: 'k8s.mariadb.com/v1alpha1',
    spec: { bootstrapFrom },
    ...fields,
  });
const key = objectKey(aMariaDb());
const { signal } = new AbortController();

function region(captured = aMariaDb({ status: loaded('True') }), pvc: 'data' | 'empty' | 'none' = 'data') {
  const memory = memoryCluster('eu-north', { 'k8s.mariadb.com': ['MariaDB'] });
  const point = {
    manifest: {
      ...manifestOf({ units: [key] }),
      objects: (pvc === 'none' ? [key] : [PVC, key]).map((one) => ({
        key: one,
        apiVersion: '',
        digest: '',
        resourceVersion: '',
        bytes: 0,
      })),
      volumesWithoutData: pvc === 'empty' ? [PVC] : [],
    },
    digest: 'sha256:m',
    object: (wanted: string) => (wanted === key ? captured : undefined),
  };
  const target = new Target(memory.cluster, point);
  const scenario = { namespace: 'dr', name: 'shop', uid: 'u' };
  const context = { target, recreating: new Map(), point, scenario, log: silent };
  return {
    memory,
    restore: (options: Partial<RestoreOptions> = {}) =>
      restoreObjects({ ...context, options: { conflicts: 'Report', ...options } }, [key], signal),
    conclude: () => transferFields(point, target, signal),
    state: () => ({
      hasField: at(memory.objects.get(key), 'spec', 'bootstrapFrom') !== undefined,
      conditions: arrayAt(memory.objects.get(key), 'status', 'conditions').map((one) => textAt(one, 'type')),
    }),
  };
}

test.each([
  ['that has loaded its backup', { status: loaded('True') }],
  ['whose status is unknown', {}],
  ['that an earlier move has restored', { spec: {}, status: loaded('True') }],
])('a MariaDB %s does not load it again', async (_, fields) => {
  const { restore, state } = region(aMariaDb(fields));

  await restore();

  expect(state()).toEqual({ hasField: false, conditions: ['BackupRestored'] });
});

test.each([
  ['was still loading it', 'False', 'data'],
  ['is restored empty', 'True', 'empty'],
  ['has no PVC', 'True', 'none'],
] as const)('a MariaDB that %s loads its backup', async (_, status, pvc) => {
  const { restore, state } = region(aMariaDb({ status: loaded(status) }), pvc);

  await restore();

  expect(state()).toEqual({ hasField: true, conditions: [] });
});

test("a condition that the operator has replaced is written again, beside the operator's", async () => {
  const { memory, restore, conclude, state } = region();
  await restore();
  memory.setStatus(key, { conditions: [{ type: 'Ready', status: 'True' }] });

  expect(await conclude()).toEqual([]);

  expect(state().conditions).toEqual(['Ready', 'BackupRestored']);
});

test('a failback removes the field from a leftover that never loaded its backup', async () => {
  const { memory, restore, state } = region();
  memory.put(aMariaDb({ metadata: { labels: { [SCENARIO_LABEL]: 'dr.shop' } } }));

  await restore({ returnsTo: ['shop'] });

  expect(state()).toEqual({ hasField: false, conditions: ['BackupRestored'] });
});

test('a selective restore leaves a MariaDB that a user has created again', async () => {
  const { memory, restore, conclude, state } = region();
  memory.put(aMariaDb());

  await restore({ overwrites: new Set() });
  await conclude();

  expect(state()).toEqual({ hasField: true, conditions: [] });
});
