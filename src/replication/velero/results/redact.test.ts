import { expect, test } from 'vitest';
import { redact } from './redact.ts';

test.each([
  ['an object as Go prints it', 'patch failed: map[data:map[password:hunter2]]', 'patch failed: …'],
  ['an object as JSON', 'denied: {"data":{"password":"hunter2"}} hunter2', 'denied: …'],
  ['a signature', 'Put "https://s3/points/b?X-Amz-Signature=abc": EOF', 'Put "https://s3/points/b": EOF'],
  ['encoded data', `Invalid value: ${'aHVudGVy/Mg1'.repeat(5)}==: odd`, 'Invalid value: …: odd'],
  ['a key', `with ${'0123456789abcdef'.repeat(4)}`, 'with …'],
])('removes possible secrets: %s', (_, text, shown) => {
  expect(redact(text, 100)).toBe(shown);
});

test.each([
  'persistentvolumeclaims/shop/datavolumeofthedatabase is not there',
  'error restoring customresourcedefinitions.apiextensions.k8s.io/widgets.shop.example.com: is forbidden',
  'backup dr-shop-20260102030405-0123456789abcdef and claim 1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed',
])('keeps names and sentences: %s', (text) => {
  expect(redact(text, 200)).toBe(text);
});

test('truncates long text', () => {
  expect(redact('too long', 4)).toBe('too…');
});
