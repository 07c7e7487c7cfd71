import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { isCloneInProgress, provisioningFailure } from './provisioning.ts';

const warning = (message: string, reason = 'ProvisioningFailed') =>
  anObject('Event', 'antipode-system/why', { reason, message });
const failed = (why: string) => `failed to provision volume with StorageClass "fast": ${why}`;

test.each([
  'rpc error: code = NotFound desc = snapshot snap-1 does not exist',
  'rpc error: code = InvalidArgument desc = the key of the snapshot is not known here',
  'rpc error: code = AlreadyExists desc = a volume of this name already exists with another size',
  'rpc error: code = ResourceExhausted desc = no room in the pool',
])('provisioning has failed after: %s', (why) => {
  expect(provisioningFailure([warning(failed(why))])).toBe(failed(why));
});

test.each([
  'rpc error: code = DeadlineExceeded desc = context deadline exceeded',
  'rpc error: code = Aborted desc = an operation with the given Volume ID pvc-1 already exists',
  'rpc error: code = Internal desc = An operation for volume pvc-1 already exists',
  'rpc error: code = Internal desc = cloning of snap-1 is already in progress',
  'rpc error: code = Unavailable desc = error reading from server: EOF',
  'error getting handle for DataSource Type VolumeSnapshot by Name db: snapshot db is not Ready',
  'error getting handle for DataSource Type VolumeSnapshot by Name db: snapshot db not bound',
])('provisioning may still succeed after: %s', (why) => {
  expect(provisioningFailure([warning(failed(why))])).toBeUndefined();
});

test('the latest Event from the provisioner decides, and other Warnings are ignored', () => {
  const [refused, retryable] = [
    warning(failed('no such snapshot')),
    warning(failed('context deadline exceeded')),
  ];
  const policy = warning('it has no owner label', 'PolicyViolation');
  expect(provisioningFailure([retryable, refused, policy])).toBe(failed('no such snapshot'));
  expect(provisioningFailure([refused, retryable])).toBeUndefined();
  expect(provisioningFailure([policy])).toBeUndefined();
  expect(provisioningFailure([])).toBeUndefined();
});

test.each([
  ['Pending', 'Instant', {}, false],
  ['Pending', 'Instant', { Provisioning: '' }, true],
  ['Pending', 'Instant', { ProvisioningFailed: 'code = Aborted desc = clone is pending' }, true],
  ['Pending', 'Instant', { Provisioning: '', ProvisioningFailed: 'code = ResourceExhausted' }, false],
  ['Pending', 'Instant', { Provisioning: '', ProvisioningFailed: 'snapshot x is not Ready' }, false],
  ['Bound', 'Instant', { Provisioning: '', FailedAttachVolume: 'code = Aborted' }, false],
  ['Bound', 'BlockCopy', { FailedAttachVolume: 'code = Aborted' }, true],
  ['Bound', 'BlockCopy', { FailedAttachVolume: 'code = Aborted', SuccessfulAttachVolume: '' }, false],
] as const)('a %s %s clone with the Events %o is in progress: %s', (phase, clone, messages, expected) => {
  const pvc = anObject('PersistentVolumeClaim', 'antipode-data/clone', { status: { phase } });
  const events = Object.entries(messages).map(([reason, message]) =>
    anObject('Event', 'antipode-data/e', { apiVersion: 'v1', reason, message }),
  );

  expect(isCloneInProgress(pvc, events, clone)).toBe(expected);
});
