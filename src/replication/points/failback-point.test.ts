import { expect, it } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { withheld } from '../../domain/data/transforms/withheld.ts';
import type { OpenPoint } from '../engine.ts';
import { failbackPoint } from './failback-point.ts';
import { wantedPoint } from './wanted-point.ts';

const KEY = 'Secret/shop/db';
const encoded = (values: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]));

function pointWith(
  values: Readonly<Record<string, string>>,
  transforms: readonly TransformSpec[],
): OpenPoint {
  const objects = [{ key: KEY, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 }];
  const scenarioRecord = { spec: { replication: { transforms } } };
  return {
    manifest: { ...manifestOf({ units: [KEY], objects }), scenarioRecord },
    digest: '',
    object: (key) => (key === KEY ? anObject('Secret', 'shop/db', { data: encoded(values) }) : undefined),
  };
}

const setting = (values: Readonly<Record<string, string>>): TransformSpec => ({
  name: 'password',
  match: "object.kind == 'Secret'",
  patch: Object.entries(encoded(values)).map(([key, value]) => ({
    op: 'add',
    path: `/data/${key}`,
    value: JSON.stringify(value),
  })),
});

const NORTH = { password: 'north', token: 'north' };
const APPLIED = setting(NORTH);

function failBack(before: readonly TransformSpec[], since: readonly TransformSpec[]) {
  const away = wantedPoint(pointWith({ ...NORTH, user: 'added' }, since), {}, []);
  return failbackPoint(away, pointWith({ password: 'west' }, before), {
    there: [withheld(APPLIED)],
    back: [],
  });
}

it.each([
  ['is unchanged', [APPLIED], [APPLIED]],
  ['was added during the outage', [], [APPLIED]],
  ['was extended during the outage', [setting({ password: 'north' })], [APPLIED]],
  ['was removed since', [APPLIED], []],
  ['had other values', [setting({ password: 'old', token: 'old' })], []],
])('reverts a patch that only a fence names, and that %s', (_, before, since) => {
  const { point, conflicts } = failBack(before, since);

  expect(point.object(KEY)?.['data']).toEqual(encoded({ password: 'west', user: 'added' }));
  expect(conflicts.filter((conflict) => conflict.startsWith('transform'))).toEqual([]);
});

it('reports a patch that no recovery point has as it was applied', () => {
  expect(failBack([], []).conflicts).toEqual([expect.stringContaining('transform password')]);
});
