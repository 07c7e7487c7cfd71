import { expect, test } from 'vitest';
import { Installation, SYSTEM } from '../../../test/support/cli/installation.ts';
import { anObject } from '../../../test/support/objects.ts';
import { aScenario } from '../../../test/support/overview/fixtures.ts';
import { at, fieldsAt } from '../../api/fields.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';

const INSTALL = 'install --source eu-west --store s3://points --image antipode --no-policy --no-volume-check';
const command = (verb: string, context = 'eu-north') =>
  `region ${verb} eu-west-2 --recovery ${context} --objective hub`;
const refused = (text: string) => ({ code: 1, writes: [], stderr: expect.stringContaining(text) });
const standby = (world: Installation, objective = 'hub') =>
  world.all(objective, 'RegionHealth').find(({ metadata }) => metadata.name === 'eu-west-2');

async function after(...lines: string[]): Promise<Installation> {
  const world = new Installation();
  for (const line of [`${INSTALL} --objective hub`, ...lines]) {
    const { code, stderr } = await world.run(line);
    if (code !== 0) throw new Error(stderr);
  }
  return world;
}

test('with only a source, the operator runs there, and the recovery region has no cluster', async () => {
  const world = new Installation();

  const { code, stderr, writes } = await world.run(`${INSTALL} --set objective:regionIdentities=null`);

  expect(code, stderr).toBe(0);
  expect(writes.filter((write) => !write.startsWith('eu-west '))).toEqual([]);
  expect(world.valuesOf('eu-west', 'antipode-operator')).toMatchObject({ allowSourceRegion: true });
  expect(standby(world, 'eu-west')?.['spec']).toEqual({
    region: 'eu-west-2',
  });
});

test('a cluster arrives and leaves, and another takes its place', async () => {
  const world = await after(command('connect'));
  expect(at(standby(world), 'spec')).toMatchObject({ region: 'eu-north', clusterRef: expect.anything() });
  expect(await world.run(command('connect', 'other'))).toMatchObject(refused('region disconnect'));
  expect(await world.run(`${INSTALL} --objective hub`)).toMatchObject(refused('--recovery'));

  expect(await world.run(command('disconnect'))).toMatchObject({ code: 0 });

  expect(at(standby(world), 'spec', 'clusterRef')).toBeUndefined();
  expect(world.get('hub', 'Secret', `${SYSTEM}/eu-west-2-kubeconfig`)).toBeUndefined();
  expect(world.valuesOf('eu-north')).toEqual({});
  expect(await world.run(command('connect', 'other'))).toMatchObject({ code: 0 });
  expect(at(standby(world), 'spec', 'region')).toBe('other');
});

test('a Secret that has other keys loses only the kubeconfig', async () => {
  const world = await after(command('connect'));
  const name = `${SYSTEM}/eu-west-2-kubeconfig`;
  const data = { ...fieldsAt(world.get('hub', 'Secret', name), 'data'), 'us-east': 'b3RoZXI=' };
  world.in('hub').put(anObject('Secret', name, { data }));

  expect(await world.run(command('disconnect'))).toMatchObject({ code: 0 });

  expect(at(world.get('hub', 'Secret', name), 'data')).toEqual({ 'us-east': 'b3RoZXI=' });
});

test.each([1, 2, 3, 4, 5, 6])('both commands continue after an interruption at write %i', async (writes) => {
  const world = await after();

  for (const verb of ['connect', 'disconnect']) {
    await world.run(command(verb), { writes });
    expect(await world.run(command(verb))).toMatchObject({ code: 0 });
  }

  expect(world.valuesOf('eu-north')).toEqual({});
});

test('the source cannot be connected as its own standby, or be mistaken for it', async () => {
  expect(await (await after()).run(command('connect', 'eu-west'))).toMatchObject(refused('already'));
  const connected = await after(command('connect'));
  expect(await connected.run(command('disconnect', 'eu-west'))).toMatchObject(refused('check --recovery'));
});

test.each([
  [{ activeRegion: 'eu-west-2' }, 'runs there'],
  [{ attemptedPlacement: { active: { region: 'eu-west-2' } } }, 'runs there'],
  [{ setAside: [{ region: 'eu-west-2', state: 'OnlyCopy' }] }, 'last copy'],
  [{ acceptedSpec: { recovery: { region: 'eu-west-2' } }, missingPoints: [{ name: 'p' }] }, 'last copy'],
  [{ placement: { left: { region: 'eu-west-2' } } }, 'exist nowhere else'],
  [{ recoveryPoints: [{ name: 'p', sourceRegion: 'eu-west-2', dataRegion: 'eu-west' }] }, 'snapshot'],
  [
    { volumes: [{ strategy: 'VolSync' }], recoveryPoints: [{ name: 'p', dataRegion: 'eu-west-2' }] },
    'snapshot',
  ],
])('a cluster is kept for a scenario with the status %j', async (status, text) => {
  const world = await after(command('connect'));
  const scenario = anObject('DRScenario', 'dr/shop', { apiVersion: API_VERSION, status });
  const meanwhile = async () => world.in('hub').put(scenario);

  expect(await world.run(command('disconnect'), { meanwhile })).toMatchObject(refused(text));
});

/** The status of a scenario whose point is as new as the installation's clock. */
async function withProtectedScenario(): Promise<Installation> {
  const world = await after(command('connect'));
  const { spec, status } = aScenario();
  const point = { ...status.recoveryPoint, capturedAt: '2027-01-15T08:00:00Z', confirmedAt: undefined };
  const acceptedSpec = { ...spec, recovery: { ...spec.recovery, region: 'eu-west-2' } };
  const fields = { status: { acceptedSpec, recoveryPoint: point, recoveryPoints: [point] } };
  world.in('hub').put(anObject('DRScenario', 'dr/shop', { apiVersion: API_VERSION, ...fields }));
  return world;
}

test.each([
  ['Succeeded', 0],
  ['Failed', 1],
])('a green status is checked by a capture: %s', async (phase, code) => {
  const world = await withProtectedScenario();
  const settle = world.settle.bind(world);
  world.settle = () => {
    for (const one of world.all('hub', 'DRExecution')) world.in('hub').put({ ...one, status: { phase } });
    settle();
  };

  const result = await world.run(command('disconnect'));

  expect([result.code, result.writes[0]], result.stderr).toEqual([code, 'hub create DRExecution']);
  expect(result.writes.length > 1).toBe(code === 0);
});

test('the status of an operator that has stopped is no evidence', async () => {
  const world = await withProtectedScenario();
  world.settle = () => undefined;
  const spec = { holderIdentity: 'operator', leaseDurationSeconds: 15, renewTime: '2027-01-15T07:58:00Z' };
  for (const lease of world.all('hub', 'Lease')) world.in('hub').put({ ...lease, spec });

  expect(await world.run(`${command('disconnect')} --dry-run`)).toMatchObject(refused('not running'));
});

test('the snapshots of a deleted scenario are not deleted unasked', async () => {
  const world = await after(command('connect'));
  const labels = { 'antipode.dev/volume-purpose': 'point', 'antipode.dev/scenario': 'dr.gone' };
  const apiVersion = 'snapshot.storage.k8s.io/v1';
  world.in('eu-north').put(anObject('VolumeSnapshotContent', 'last', { apiVersion, metadata: { labels } }));

  expect(await world.run(command('disconnect'))).toMatchObject(refused('VolumeSnapshotContent last'));
  const uninstall = 'uninstall --recovery eu-north --objective hub --delete-data --dry-run';
  expect((await world.run(uninstall)).stdout).toContain('may be the last copy');
});

test("uninstall does not keep the fence agent's Secret as data", async () => {
  const world = await after(command('connect'));

  const { code, stderr } = await world.run('uninstall --objective hub --source eu-west --recovery eu-north');

  expect(code, stderr).toBe(0);
  expect(world.get('eu-north', 'Namespace', 'antipode-data')).toBeUndefined();
  expect(world.get('eu-north', 'Secret', 'antipode-data/antipode-fence-agent')).toBeUndefined();
});
