import { expect, test } from 'vitest';
import { Installation, install } from '../../../test/support/cli/installation.ts';
import { anObject } from '../../../test/support/objects.ts';
import { at, fieldsAt } from '../../api/fields.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { objectsIn } from './releases.ts';

const withoutStore = (flags = '') => install(flags).replace(' --store s3://points', '');
const s3 = (bucket: string) => ({ s3: { bucket, credentialsSecret: 'bucket' } });
const scenario = (where: string, store?: object) =>
  anObject('DRScenario', where, { apiVersion: API_VERSION, spec: { replication: { store } } });
const policy = (store: object) =>
  anObject('DRPolicy', 'dr/all', { apiVersion: API_VERSION, spec: { template: { replication: { store } } } });

test('the operator gets the bucket, and nothing else gets a safety setting', async () => {
  const world = new Installation();
  const { stdout } = await world.run(install('--print objective').replace(' --no-policy', ''));
  await world.run(install());

  const offered = objectsIn(stdout).find(({ kind }) => kind === 'DRPolicy');
  expect(Object.keys(at(offered, 'spec') ?? {})).toEqual(['source', 'recovery', 'namespaces', 'tiers']);
  expect(world.valuesOf('hub')).toMatchObject({ store: s3('points') });
  for (const region of ['eu-west', 'eu-north'])
    expect(Object.keys(world.valuesOf(region))).toEqual(['part', 'image']);
});

test('a repeated command keeps the settings of the same bucket, and replaces another', async () => {
  const world = new Installation();
  await world.run(install('--set objective:store.s3.objectLock.period=168h'));
  const period = () => at(world.valuesOf('hub'), 'store', 's3', 'objectLock', 'period');

  for (const line of [install(), withoutStore()]) {
    expect(await world.run(line)).toMatchObject({ code: 0 });
    expect(period()).toBe('168h');
  }
  await world.run(withoutStore('--store gs://other --workload-identity'));
  expect(world.valuesOf('hub')['store']).toEqual({ gcs: { bucket: 'other' } });
});

test.each([
  ['they agree', [scenario('dr/a', s3('old')), scenario('dr/b'), policy(s3('old'))], 'old'],
  ['they differ', [scenario('dr/a', s3('old')), policy(s3('other'))], undefined],
  ['none has a bucket', [scenario('dr/a')], undefined],
  ['only a team has one', [scenario('team/a', s3('team'))], undefined],
])('an upgrade takes the bucket of the scenarios and policies, or asks: %s', async (_, objects, bucket) => {
  const world = new Installation();
  await world.run(install());
  world.downgrade();
  const access = [{ scenariosIn: ['dr'], namespaces: ['*'] }];
  for (const region of world.all('hub', 'RegionHealth'))
    world.in('hub').put({ ...region, spec: { ...fieldsAt(region, 'spec'), access } });
  world.in('hub').put(...objects);

  const { stderr, writes } = await world.run(withoutStore());

  expect(at(world.valuesOf('hub'), 'store', 's3', 'bucket')).toBe(bucket);
  expect([stderr.includes('pass --store'), writes.length === 0]).toEqual([!bucket, !bucket]);
});
