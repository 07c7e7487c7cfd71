import { expect, test } from 'vitest';
import { arrayAt, parseJson } from '../../api/fields.ts';
import { store as storeSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { instant } from '../../domain/base/time.ts';
import { type History, type Issue, refusingStore, StoreError } from '../../system/store/store.ts';
import { withSafety } from './bucket-safety.ts';

const { signal } = new AbortController();
const credentials = { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'token' };
const issuing: Issue = async ({ isUnrecorded }) =>
  isUnrecorded ? { credentials, expiresAt: instant(0) } : Promise.reject(new Error('a plan must not write'));
const LOCKED: History = { hasVersions: true, lockMode: 'Compliance' };

function safetyOf(issue: Issue, history: History, more: object = {}) {
  const spec = storeSpec.parse({
    s3: { bucket: 'points', prefix: 'dr', credentialsSecret: 'bucket', ...more },
  });
  const refusing = refusingStore('points', new StoreError('StoreUnavailable', 'unexpected'));
  const store = { ...refusing, issue, history: async () => history };
  return withSafety({ spec, store, newSecrets: [], warnings: [] }, signal);
}

test('a bucket with tokens and Object Lock needs no warning, and the plan has the cost of the lock', async () => {
  expect(await safetyOf(issuing, LOCKED)).toMatchObject({
    details: [expect.stringMatching(/72h, in Compliance mode.*3\.75 GB/)],
    warnings: [],
  });
});

test('a period that the user has chosen is not announced as the default', async () => {
  expect((await safetyOf(issuing, LOCKED, { objectLock: { period: '1h' } })).details).toEqual([]);
});

test('a bucket without versions gets a warning, and no lock', async () => {
  expect(await safetyOf(issuing, { hasVersions: false, lockMode: undefined })).toMatchObject({
    details: [],
    warnings: [expect.stringContaining('no versioning')],
  });
});

test('without tokens, the plan has a policy that reaches no recovery point', async () => {
  const { warnings } = await safetyOf(async () => 'it issues none', LOCKED);

  const policy = parseJson(/\{.*/.exec(warnings.join(''))?.[0] ?? '');
  expect(arrayAt(policy, 'Statement')).toContainEqual({
    Effect: 'Allow',
    Action: 's3:DeleteObject',
    Resource: ['arn:aws:s3:::points/dr/antipode/volumes/*'],
  });
});

test('a token service that fails also gets the policy for a second key', async () => {
  const failing = () => Promise.reject(new StoreError('StoreUnavailable', 'HTTP 503'));

  expect((await safetyOf(failing, LOCKED)).warnings).toEqual([expect.stringMatching(/503.*s3:GetObject/)]);
});

const warningFor = async (spec: object) =>
  (
    await withSafety({ spec: storeSpec.parse(spec), store: undefined, newSecrets: [], warnings: [] }, signal)
  ).warnings.join('');

test('on Google, the plan has the condition for a second key', async () => {
  expect(
    await warningFor({ gcs: { bucket: 'points', prefix: 'dr', credentialsSecret: 'bucket' } }),
  ).toContain('startsWith("projects/_/buckets/points/objects/dr/antipode/volumes/")');
});

test('on Azure, where every key opens the account, the plan offers only a workload identity', async () => {
  const azure = { account: 'acme', container: 'points' };
  const warning = await warningFor({ azure: { ...azure, credentialsSecret: 'bucket' } });

  expect([warning.includes('--workload-identity'), warning.includes('second key')]).toEqual([true, false]);
  expect(await warningFor({ azure })).toBe('');
});
