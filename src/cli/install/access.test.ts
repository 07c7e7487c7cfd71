import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { Installation, install, SYSTEM } from '../../../test/support/cli/installation.ts';
import { anObject } from '../../../test/support/objects.ts';
import { at, fieldsAt } from '../../api/fields.ts';
import { SCENARIO_LABEL } from '../../api/ownership.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';

const REGIONS = { source: { region: 'eu-west' }, recovery: { region: 'eu-north' } };
const TEAM = { scenariosIn: ['team'], namespaces: ['shop'], into: ['shop'] };
const administrators = (world: Installation) => at(world.valuesOf('hub'), 'access', 'administrators');
const rulesOf = (world: Installation) =>
  world.all('hub', 'RegionHealth').map((one) => at(one, 'spec', 'access'));

/** @param rules by region */
async function withTeam(rules: Record<string, object[]> = {}): Promise<Installation> {
  const world = new Installation();
  await world.run(install());
  const { put } = world.in('hub');
  put(anObject('DRScenario', 'team/shop', { apiVersion: API_VERSION, spec: REGIONS }));
  for (const region of world.all('hub', 'RegionHealth'))
    put({ ...region, spec: { ...fieldsAt(region, 'spec'), access: rules[region.metadata.name] } });
  return world;
}

test('a new installation has no rules, and admits the namespace of its policy', async () => {
  const world = new Installation();
  await world.run(install('-n ops'));

  expect(administrators(world)).toEqual(['dr', 'ops']);
  expect(rulesOf(world)).toEqual([undefined, undefined]);
});

test('an upgrade keeps the access that a namespace had, and shows it', async () => {
  const world = await withTeam();
  world.downgrade();

  expect((await world.run(install())).stdout).toContain('access.administrators=["dr","team"]');
  expect(administrators(world)).toEqual(['dr', 'team']);
});

test('a repeated command does not admit a scenario that was denied', async () => {
  const world = await withTeam();

  expect(await world.run(install('-n team'))).toMatchObject({ code: 0 });
  expect([administrators(world), ...rulesOf(world)]).toEqual([undefined, undefined, undefined]);
});

test.each([
  [{ 'eu-west': [TEAM], 'eu-north': [TEAM] }, 0],
  [{ 'eu-west': [TEAM] }, 1],
])('an upgrade makes no administrator of a team that %j limits', async (rules, code) => {
  const world = await withTeam(rules);
  world.downgrade();

  expect(await world.run(install())).toMatchObject({ code });
  expect(administrators(world)).toBeUndefined();
});

test.each([install(), install().replace(' --recovery eu-north', ' --objective hub')])(
  "a recovered team gets only what it uses, and the installation's store: %s",
  async (line) => {
    const world = new Installation();
    const spec = {
      ...REGIONS,
      objectives: { rpo: '15m', rto: '1h' },
      resources: { namespaces: ['shop'] },
      replication: {
        store: { s3: { bucket: 'points', credentialsSecret: 'lost' } },
        transforms: [{ name: 'back', namespaces: [{ from: 'shop', to: 'shop-old' }] }],
      },
    };
    const entry = {
      name: 'recover',
      spec: { scenario: 'shop', kind: 'Failover' },
      status: { phase: 'Succeeded' },
      successor: { namespace: 'team', name: 'shop', spec },
    };
    world.in('eu-west').put(
      anObject('Secret', `${SYSTEM}/antipode-recover.team.shop`, {
        metadata: { labels: { [SCENARIO_LABEL]: 'team.shop' } },
        data: { 'execution.json.gz': gzipSync(JSON.stringify(entry)).toString('base64') },
      }),
    );

    const { code, stdout } = await world.run(line);

    expect(code).toBe(0);
    expect(stdout).toContain('allow scenarios in team: namespaces shop; into shop\n');
    expect(stdout).not.toContain('will not be protected');
    expect(rulesOf(world)).toEqual(
      ['shop', 'shop-old'].map((name) => [
        expect.objectContaining({ scenariosIn: ['dr', SYSTEM], namespaces: ['*'] }),
        { ...TEAM, namespaces: [name], into: [name], hooks: false, patches: false },
      ]),
    );
    expect(administrators(world)).toBeUndefined();
    expect(at(world.all('hub', 'DRScenario')[0], 'spec', 'replication', 'store')).toEqual({});
  },
);
