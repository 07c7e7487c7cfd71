import { describe, expect, test } from 'vitest';
import { locateStore, NO_STORE, storeFor } from './defaults.ts';

const inBucket = (bucket: string) => ({ s3: { bucket, region: 'us-east-1', forcePathStyle: false } });
const inDirectory = (path: string) => ({ filesystem: { path } });
const bucket = inBucket('points');
const directory = '/var/lib/antipode/points';

describe('the store of a spec', () => {
  test("is the installation's bucket, or else its directory", () => {
    expect(storeFor({}, { bucket, directory })).toEqual(bucket);
    expect(storeFor({}, { directory })).toEqual(inDirectory(directory));
    expect(storeFor({}, {})).toBe(NO_STORE);
  });

  test('is its own if it names one', () => {
    expect(storeFor(inBucket('own'), { bucket })).toEqual(inBucket('own'));
    expect(storeFor(inDirectory('/tmpfiles'), { temporary: ['/tmp'] })).toEqual(inDirectory('/tmpfiles'));
  });

  test.each(['/tmp', '/tmp/points/', '//tmp/points', '/mnt/../tmp/points', directory])(
    'cannot be %s, which is lost with the Pod',
    (path) => {
      expect(storeFor(inDirectory(path), { temporary: ['/tmp'] })).toContain(`filesystem.path is ${path}`);
    },
  );
});

describe.each([{}, inDirectory(directory)])('the default store of 0.5.0, recorded as %j,', (recorded) => {
  test('stays on its PVC when the installation gets a bucket', () => {
    expect(locateStore(recorded, { bucket, directory })).toEqual(inDirectory(directory));
  });

  test('is in the bucket if it was an emptyDir', () => {
    expect(locateStore(recorded, { bucket })).toEqual(bucket);
  });
});

test("the points of another directory in the old Pod are in the installation's store", () => {
  const [recorded, installed] = [inDirectory('/tmp/points'), { bucket, temporary: ['/tmp'] }];

  expect(locateStore(recorded, installed)).toEqual(bucket);
  expect(storeFor(recorded, installed)).toContain('filesystem.path is /tmp/points');
});
