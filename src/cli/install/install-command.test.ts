import { expect, test } from 'vitest';
import { decoded, encoded, Installation, install, SYSTEM } from '../../../test/support/cli/installation.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { aKey } from '../../../test/support/store/keyring.ts';
import { at, textAt } from '../../api/fields.ts';
import { drPolicySpec } from '../../api/v1alpha1/dr-policy.ts';
import {
  KEY_SECRET,
  keyFileText,
  keySecretData,
  parseKeySecret,
  type RecoveryKey,
} from '../../domain/objects/point-format/recovery-key.ts';
import { writeManifest } from '../../replication/points/manifest-file.ts';
import { objectsIn } from './releases.ts';

async function installed(flags = ''): Promise<Installation> {
  const world = new Installation();
  expect(await world.run(install(flags))).toMatchObject({ code: 0 });
  return world;
}

const refused = (text: string) => ({ code: 1, writes: [], stderr: expect.stringContaining(text) });
const RECORD = `ConfigMap/${SYSTEM}/antipode-installation`;

test('regions of an earlier version are recorded for their operator, and refused to another', async () => {
  const world = await installed();
  for (const region of ['eu-west', 'eu-north']) world.in(region).remove(RECORD);

  expect(await world.run(install('--objective other'))).toMatchObject(refused('--take-over'));
  expect(await world.run(install())).toMatchObject({ code: 0 });
  expect(at(world.in('eu-west').objects.get(RECORD), 'data', 'context')).toBe('hub');
});

test("a published CLI installs its release's image, and that of a checkout asks for one", async () => {
  const world = new Installation();
  const command = install().replace(' --image antipode', '');
  expect(await world.run(command)).toMatchObject(refused('--image'));

  world.packagedImage = 'registry.test:5000/dr/antipode';

  expect(await world.run(command)).toMatchObject({ code: 0 });
  for (const context of ['hub', 'eu-west', 'eu-north'])
    expect(world.valuesOf(context)['image']).toEqual({ repository: world.packagedImage });
});

test('a damaged record is refused until the region is taken over', async () => {
  const world = await installed();
  world.in('eu-west').put(anObject('ConfigMap', `${SYSTEM}/antipode-installation`));

  expect(await world.run(install())).toMatchObject(refused('--take-over'));
  expect(await world.run(install('--take-over'))).toMatchObject({ code: 0 });
  expect(world.reaches('hub', 'eu-west')).toBe(true);
});

test('nothing is changed if the plan changes during the prompt', async () => {
  const world = await installed();
  const meanwhile = () => world.run(install('--set source:mover.maxPods=7'));

  expect(await world.run(install(), { meanwhile })).toMatchObject(refused('eu-west'));
});

test('a new probe keeps the credentials and the earlier probes', async () => {
  const world = await installed('--probe tcp://shop.test:1');

  const { code, writes } = await world.run(install('--probe tcp://login.test:1'));

  expect(code).toBe(0);
  expect(writes.filter((write) => /(create|patch) Secret/.test(write))).toEqual([]);
  expect(at(world.all('hub', 'RegionHealth')[0], 'spec', 'probes')).toEqual([
    { name: 'probe-1', tcp: { host: 'shop.test', port: 1 } },
    { name: 'probe-2', tcp: { host: 'login.test', port: 1 } },
  ]);
});

test("a key must open the bucket's newest point", async () => {
  const [world, old, current] = [new Installation(), await aKey(), await aKey()];
  const publish = (name: string, key: RecoveryKey) =>
    writeManifest(
      {
        ...directoryStore('/nonexistent'),
        put: async (path, body) => void (body instanceof Uint8Array && world.bucket.set(path, body)),
      },
      manifestOf({ name }),
      key,
      new AbortController().signal,
    );
  await publish('dr-web-20260101000000', old);
  await publish('dr-shop-20260102000000', current);
  Object.assign(world.files, { 'recovery.key': keyFileText([old]), 'new.key': keyFileText([current, old]) });

  expect(await world.run(install())).toMatchObject(refused(current.id));
  expect(await world.run(install('--key new.key'))).toMatchObject({ code: 0 });
  expect(await world.run(install('--key recovery.key'))).toMatchObject(refused(current.id));
});

test.each(['before the command', 'after the plan'])(
  'a key that the operator has created %s is saved, and not replaced',
  async (when) => {
    const [world, key] = [new Installation(), await aKey()];
    const data = keySecretData({ keys: [key], trusted: new Set(), unsaved: key.id });
    const name = `${SYSTEM}/${KEY_SECRET.name}`;
    const create = () => {
      if (world.get('hub', 'Secret', name) === undefined)
        world.in('hub').put(anObject('Secret', name, { data }));
    };
    if (when === 'before the command') create();

    expect(await world.run(install(), { onWrite: create })).toMatchObject({ code: 0 });

    expect(world.files['recovery.key']).toContain(key.secret);
    expect(await parseKeySecret(world.get('hub', 'Secret', name) ?? anObject('Secret', name))).toEqual({
      keys: [key],
      trusted: new Set(),
    });
  },
);

test("the bucket's key is replaced only if it is rejected and the new one works", async () => {
  const world = await installed();
  const stored = () => decoded(world.get('hub', 'Secret', `${SYSTEM}/bucket`), 'accessKeyId');
  world.accessKeys.add('second');

  expect((await world.run(install(), { accessKey: 'second' })).stdout).toContain(`${SYSTEM}/bucket`);
  expect(stored()).toBe('first');
  world.accessKeys.delete('first');
  expect(await world.run(install(), { accessKey: 'mistyped' })).toMatchObject(refused('unknown'));
  expect(await world.run(install(), { accessKey: 'second' })).toMatchObject({ code: 0 });
  expect(stored()).toBe('second');
});

test.each([SYSTEM, 'antipode-data'])('a pull Secret that is renewed in %s reaches its copy', async (home) => {
  const world = new Installation();
  for (const password of ['old', 'new']) {
    world
      .in('eu-west')
      .put(anObject('Secret', `${home}/registry`, { data: { password: encoded(password) } }));
    await world.run(install('--set imagePullSecrets=[{"name":"registry"}]'));
  }

  const passwords = [SYSTEM, 'antipode-data'].map((one) =>
    decoded(world.get('eu-west', 'Secret', `${one}/registry`), 'password'),
  );
  expect(passwords).toEqual(['new', 'new']);
});

test('an existing recovery release trusts an operator that moves into its cluster', async () => {
  const world = await installed('--set recovery:trustedUsers=["ada"]');

  await world.run(install('--objective eu-north --take-over'));

  expect(world.valuesOf('eu-north')['trustedUsers']).toEqual([
    'ada',
    `system:serviceaccount:${SYSTEM}:antipode-operator`,
  ]);
});

test("the policy maps the default StorageClass, and not the test volume's", async () => {
  const world = new Installation();
  const metadata = { annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } };
  world.in('eu-west').put(anObject('StorageClass', 'gp3', { metadata }), anObject('StorageClass', 'slow'));
  world.in('eu-north').put(anObject('StorageClass', 'ssd', { metadata }), anObject('StorageClass', 'cold'));

  const { stdout } = await world.run(
    install('--print objective --storage-class recovery:cold').replace(' --no-policy', ''),
  );

  const policy = objectsIn(stdout).find(({ kind }) => kind === 'DRPolicy');
  expect(at(policy, 'spec', 'template', 'replication', 'transforms')).toMatchObject([
    { storageClasses: [{ from: 'gp3', to: 'ssd' }] },
  ]);
});

function withVeleroExclusion(): Installation {
  const world = new Installation();
  const metadata = { labels: { 'velero.io/exclude-from-backup': 'true' } };
  world.in('eu-west').put(anObject('Namespace', 'scratch', { metadata }));
  return world;
}

test("the policy has Velero's exclusions", async () => {
  const { stdout, stderr } = await withVeleroExclusion().run(
    install('--print objective').replace(' --no-policy', ''),
  );

  const policy = objectsIn(stdout).find(({ kind }) => kind === 'DRPolicy');
  expect(at(policy, 'spec', 'namespaces', 'ignore')).toContain('scratch');
  expect(stderr).toContain('may omit data');
  expect(drPolicySpec.safeParse(at(policy, 'spec')).error).toBeUndefined();
});

test("--yes does not accept a policy with Velero's exclusions unseen", async () => {
  const world = withVeleroExclusion();

  const { code, stderr } = await world.run(install('--yes').replace(' --no-policy', ''));

  expect([code, world.all('hub', 'DRPolicy')]).toEqual([1, []]);
  expect(stderr).toContain('without --yes');
});

test('the image is tried on each architecture, but for the operator only where it can run', async () => {
  const world = new Installation();
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const taint = { key: 'arm', effect: 'NoSchedule' };
  for (const context of ['hub', 'eu-west'])
    for (const [architecture, taints] of [
      ['amd64', []],
      ['arm64', [taint]],
    ] as const) {
      const labels = {
        ...world.get(context, 'Node', 'node')?.metadata.labels,
        'kubernetes.io/arch': architecture,
      };
      world
        .in(context)
        .put(anObject('Node', architecture, { metadata: { labels }, spec: { taints }, status }));
    }
  const tried = new Map<string, unknown>();
  const onWrite = () => {
    for (const context of ['hub', 'eu-west'])
      for (const pod of world.all(context, 'Pod'))
        tried.set(
          `${context} ${textAt(pod, 'spec', 'nodeSelector', 'kubernetes.io/arch') ?? 'any'}`,
          at(pod, 'spec', 'tolerations'),
        );
  };

  expect(await world.run(install(), { onWrite })).toMatchObject({ code: 0 });

  expect(Object.fromEntries(tried)).toEqual({
    'hub any': undefined,
    'eu-west amd64': [],
    'eu-west arm64': [expect.objectContaining({ key: 'arm' })],
  });
});

test("a take-over replaces the fence agent, whose token and orders are the old operator's", async () => {
  const world = await installed();
  const agent = () => world.get('eu-west', 'Deployment', `${SYSTEM}/antipode-fence-agent`)?.metadata.uid;
  const before = agent();

  expect(await world.run(install('--objective other --take-over'))).toMatchObject({ code: 0 });

  expect([undefined, before]).not.toContain(agent());
});
