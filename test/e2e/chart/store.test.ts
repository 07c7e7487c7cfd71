/** The chart's store, from its values to the operator's options. A store that the operator would reject fails in Helm. */
import { loadAll } from 'js-yaml';
import { expect, test } from 'vitest';
import { arrayAt, at, type Fields } from '../../../src/api/fields.ts';
import { store } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import { parseOptions } from '../../../src/operator/options.ts';
import { CHART, helm } from './helm.ts';

async function podWith(values: Fields) {
  const sets = Object.entries(values).map(([key, value]) => `--set-json=${key}=${JSON.stringify(value)}`);
  const [deployment] = loadAll(await helm(['template', CHART, '-s', 'templates/deployment.yaml', ...sets]));
  const pod = at(deployment, 'spec', 'template', 'spec');
  const args = arrayAt(arrayAt(pod, 'containers')[0], 'args').map(String);
  const flag = (name: string) => args.find((one) => one.startsWith(`--${name}=`))?.slice(name.length + 3);
  return { args, flag, volumes: arrayAt(pod, 'volumes') };
}

const s3 = { bucket: 'points' };
const azure = { account: 'example', container: 'points' };
const endpoint = 'https://storage.example.com';

test.each([
  {
    s3: {
      ...s3,
      prefix: 'a/b',
      region: 'eu-central-1',
      endpoint: 'http://[fd00::1]:9000',
      forcePathStyle: true,
      credentialsSecret: 'bucket',
      caSecret: 'ca',
      encryption: { algorithm: 'aws:kms', kmsKeyId: 'key' },
      objectLock: { period: '7d', mode: 'Governance' },
    },
  },
  { azure: { ...azure, prefix: 'a', endpoint: 'https://example.blob.core.windows.net' } },
  { gcs: { bucket: 'my_points', prefix: 'a', endpoint, credentialsSecret: 'bucket' } },
])('the operator gets the store %j, and no directory', async (bucket) => {
  const { args, flag, volumes } = await podWith({ store: bucket });

  expect(parseOptions(args).kind).toBe('options');
  expect(store.parse(JSON.parse(flag('store') ?? ''))).toEqual(bucket);
  expect(flag('store-dir')).toBeUndefined();
  expect(volumes).toMatchObject([{ name: 'tmp' }]);
});

test('the directory is on the PVC, and does not count as temporary', async () => {
  const { flag, volumes } = await podWith({ store: { existingClaim: 'points' } });

  expect(flag('store-dir')).toBe('/var/lib/antipode/points');
  expect(flag('temporary-dirs')).toBe('/tmp,/dev/shm');
  expect(volumes).toContainEqual({ name: 'store', persistentVolumeClaim: { claimName: 'points' } });
});

test('extra volumes that end with the Pod are temporary', async () => {
  const sources = { empty: { emptyDir: {} }, generic: { ephemeral: {} }, implied: {}, nfs: { nfs: {} } };

  const { flag } = await podWith({
    extraVolumes: Object.entries(sources).map(([name, source]) => ({ name, ...source })),
    extraVolumeMounts: Object.keys(sources).map((name) => ({ name, mountPath: `/${name}` })),
  });

  expect(flag('temporary-dirs')).toBe('/tmp,/dev/shm,/empty,/generic,/implied,/var/lib/antipode');
});

test.each([
  [{ s3: { region: 'eu-central-1' } }, 'bucket'],
  [{ s3: { bucket: 's3://points' } }, 'bucket'],
  [{ s3: { ...s3, secret: 'bucket' } }, 'secret'],
  [{ s3: { ...s3, prefix: '/dr' } }, 'prefix'],
  [{ s3: { ...s3, endpoint: 's3.example.com' } }, 'endpoint'],
  [{ s3: { ...s3, objectLock: { period: '30s' } } }, 'store.s3.objectLock.period'],
  [{ s3: { ...s3, encryption: { algorithm: 'AES256', kmsKeyId: 'key' } } }, 'kmsKeyId'],
  [{ azure: { account: 'example' } }, 'container'],
  [{ azure: { ...azure, endpoint } }, 'store.azure.credentialsSecret'],
  [{ gcs: { ...s3, endpoint } }, 'store.gcs.credentialsSecret'],
  [{ s3, azure }, 'only one'],
  [{ filesystem: { path: '/points' } }, 'filesystem'],
])('the store %j is rejected', async (values, field) => {
  await expect(podWith({ store: values })).rejects.toMatchObject({ stderr: expect.stringContaining(field) });
});
