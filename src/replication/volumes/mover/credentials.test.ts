import { expect, test } from 'vitest';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { fieldsAt, textAt } from '../../../api/fields.ts';
import { instant, type Millis, minutes } from '../../../domain/base/time.ts';
import { type Issue, StoreError } from '../../../system/store/store.ts';
import type { MoverAccess } from './access.ts';
import { renewSession } from './credentials.ts';

const { signal } = new AbortController();
const pod = anObject('Pod', 'antipode-data/mover', {
  spec: { volumes: [{ name: 'task', secret: { secretName: 'task' } }] },
});

/** Names each session after what it may write. */
const issuing: Issue = async ({ scope }) => ({
  credentials: { accessKeyId: scope.write?.[0] ?? 'reader', secretAccessKey: 's', sessionToken: 't' },
  expiresAt: instant(0),
});

/** @returns the files that a poll adds to the Pod's Secret */
async function filesAfter(age: Millis, issue: Issue, session: Parameters<typeof renewSession>[2]) {
  const { cluster, put, objects } = memoryCluster('eu-west', { '': ['Secret'] });
  put(anObject('Secret', 'antipode-data/task'));
  const secrets = async () => ({ accessKeyId: btoa('whole'), secretAccessKey: btoa('secret') });
  const mover = { store: { issue }, bucket: { s3: { credentialsSecret: 'bucket' } }, secrets, log: silent };
  await renewSession({ mover, region: cluster } as unknown as MoverAccess, { pod, age }, session, signal);
  const data = fieldsAt(objects.get('Secret/antipode-data/task'), 'data') ?? {};
  return Object.fromEntries(Object.keys(data).map((name) => [name, atob(textAt(data, name) ?? '')]));
}

test('a long task gets a session with its own scope, in its own file', async () => {
  expect(await filesAfter(minutes(5), issuing, ['dr.shop/db', 'Add', 7])).toEqual({
    'session-7': expect.stringContaining('aws_access_key_id=antipode/volumes/dr.shop/db/\n'),
  });
  expect(await filesAfter(minutes(55), issuing, ['dr.shop/db', 'Read'])).toEqual({
    'session-0': expect.stringContaining('aws_access_key_id=reader\n'),
  });
});

test.each([0, 4, 7])('nothing is written after %i minutes', async (age) => {
  expect(await filesAfter(minutes(age), issuing, ['dr.shop/db', 'Add'])).toEqual({});
});

test.each<[string, Issue]>([
  ['fails', () => Promise.reject(new StoreError('StoreUnavailable', 'no tokens'))],
  ['does not exist', async () => 'it issues none'],
])('a token service that %s neither ends the task nor gives it the key', async (_, issue) => {
  expect(await filesAfter(minutes(5), issue, ['dr.shop/db', 'Add'])).toEqual({});
});
