import { tmpdir } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { largeSecret } from '../../../test/support/memory.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { serviceAddressRewriter } from '../../domain/executions/dr-test/rewrite-service-addresses.ts';
import { objectDigest } from '../../replication/objects/digest.ts';
import { largeValues, MIN_OFFLOADED_LENGTH } from './large-values.ts';
import { sizeOf } from './object-size.ts';
import { scratchFile } from './scratch-file.ts';

const withCapacity = (kibibytes: number) => largeValues(scratchFile(tmpdir(), kibibytes * 1024), silent);

test('an offloaded object has the same JSON and digest, and little of it is in memory', () => {
  const large = 'ü😀"'.repeat(MIN_OFFLOADED_LENGTH);
  const data = { z: 'small', a: large, ['__proto__']: `${large}.` };
  const object = { ...largeSecret('a', 0), kind: 'ConfigMap', data, binaryData: { b: 'A'.repeat(10_000) } };
  const offloaded = withCapacity(1024).offload(object);
  expect(JSON.stringify(offloaded)).toBe(JSON.stringify(object));
  expect(objectDigest(offloaded)).toBe(objectDigest(object));
  expect(sizeOf(offloaded).inMemory).toBeLessThan(300);
  expect(sizeOf(offloaded).total).toBeGreaterThan(2 * large.length);
});

test('small objects and other kinds are returned as they are', () => {
  const { offload } = withCapacity(1024);
  for (const object of [largeSecret('a', 1), { ...largeSecret('a', 100), apiVersion: 'example.com/v1' }])
    expect(offload(object)).toBe(object);
});

test('a value that UTF-8 cannot represent is preserved', () => {
  const object = { ...largeSecret('a', 0), data: { a: '\ud800'.padEnd(MIN_OFFLOADED_LENGTH) } };
  expect(withCapacity(1024).offload(object)).toEqual(object);
});

test('equal values share their space, and a value that does not fit stays in memory', () => {
  const values = withCapacity(64);
  const copies = [largeSecret('a', 64), largeSecret('a', 64)].map(values.offload);
  expect(values.problem()).toBeUndefined();
  const other = values.offload(largeSecret('b', 64));
  expect(values.problem()).toContain('maximum size');
  expect([...copies, other].map((object) => sizeOf(object).inMemory > 1024)).toEqual([false, false, true]);
  expect(other).toEqual(largeSecret('b', 64));
});

test('the space of unreachable objects is reused, and reachable ones keep their values', async () => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  const values = withCapacity(128);
  const kept = { ...values.offload(largeSecret('kept', 64)) };
  values.offload(largeSecret('dropped', 64));
  await vi.waitFor(
    () => {
      collect();
      expect(sizeOf(values.offload(largeSecret('new', 64))).inMemory).toBeLessThan(1024);
    },
    { timeout: 20_000 },
  );
  expect(kept).toEqual(largeSecret('kept', 64));
});

test('the address rewriting of a DR test does not copy unchanged values into memory', () => {
  const rewrite = serviceAddressRewriter([{ namespace: 'shop', name: 'db' }], new Map([['shop', 'test']]));
  expect(sizeOf(rewrite(withCapacity(64).offload(largeSecret('a', 64)))).inMemory).toBeLessThan(1024);
});
