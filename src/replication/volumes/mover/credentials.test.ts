import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { fieldsAt, textAt } from '../../../api/fields.ts';
import { instant, type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { type Issue, StoreError } from '../../../system/store/store.ts';
import type { MoverAccess } from './access.ts';
import { followMover } from './credentials.ts';

const { signal } = new AbortController();
const pod = anObject('Pod', 'antipode-data/mover', {
  spec: { volumes: [{ name: 'task', secret: { secretName: 'task' } }] },
});

/** Names each session after what it may write. */
const issuing: Issue = async ({ scope }) => ({
  credentials: { accessKeyId: scope.write?.[0] ?? 'reader', secretAccessKey: 's', sessionToken: 't' },
  expiresAt: instant(0),
});

type Session = Parameters<typeof followMover>[2]['sessions'][number];

/** @returns the files that a poll adds to the Pod's Secret */
function following(issue: Issue, session: Session, clock = manualClock()) {
  const { cluster, put, objects } = memoryCluster('eu-west', { '': ['Secret'] });
  const secrets = async () => ({ accessKeyId: btoa('whole'), secretAccessKey: btoa('secret') });
  const bucket = { s3: { credentialsSecret: 'bucket' } };
  const mover = { store: { issue }, bucket, secrets, clock, renewals: new Map(), log: silent };
  return async (age: Millis) => {
    put(anObject('Secret', 'antipode-data/task'));
    const task = { startTimeout: minutes(1), hasTask: true, sessions: [session], age };
    await followMover(pod, { mover, region: cluster } as unknown as MoverAccess, task, signal);
    const data = fieldsAt(objects.get('Secret/antipode-data/task'), 'data') ?? {};
    return Object.fromEntries(Object.keys(data).map((name) => [name, atob(textAt(data, name) ?? '')]));
  };
}

const filesAfter = (age: Millis, issue: Issue, session: Session) => following(issue, session)(age);

test.each([3, 100])('polls every %i seconds renew a session once in five minutes', async (interval) => {
  const clock = manualClock();
  const poll = following(issuing, ['dr.shop/db', 'Add'], clock);
  const renewedAt: number[] = [];

  for (let age = 0; age < 1000; age += interval) {
    if ('session-0' in (await poll(seconds(age)))) renewedAt.push(age);
    await clock.advance(seconds(interval));
  }

  expect(renewedAt).toEqual([300, 600, 900]);
});

test('a long task gets a session with its own scope, in its own file', async () => {
  expect(await filesAfter(minutes(5), issuing, ['dr.shop/db', 'Add', 7])).toEqual({
    'session-7': expect.stringContaining('aws_access_key_id=antipode/volumes/dr.shop/db/\n'),
  });
  expect(await filesAfter(minutes(55), issuing, ['dr.shop/db', 'Read'])).toEqual({
    'session-0': expect.stringContaining('aws_access_key_id=reader\n'),
  });
});

test.each([0, 4])('nothing is written after %i minutes', async (age) => {
  expect(await filesAfter(minutes(age), issuing, ['dr.shop/db', 'Add'])).toEqual({});
});

test.each<[string, Issue]>([
  ['fails', () => Promise.reject(new StoreError('StoreUnavailable', 'no tokens'))],
  ['does not exist', async () => 'it issues none'],
])('a token service that %s neither ends the task nor gives it the key', async (_, issue) => {
  expect(await filesAfter(minutes(5), issue, ['dr.shop/db', 'Add'])).toEqual({});
});

test('a token service that hangs does not hold up the poll, and so a failover', async () => {
  const clock = manualClock();
  const polled = following(() => new Promise(() => undefined), ['dr.shop/db', 'Read'], clock)(minutes(5));

  for (let second = 0; second < 5; second++) await clock.advance(seconds(1));

  expect(await Promise.race([polled, Promise.resolve('still waiting')])).toEqual({});
});
