import { expect, it } from 'vitest';
import { isReceiverUrlAllowed } from './receivers.ts';

it.each([
  ['https://hooks.example.com/team-shop', true],
  ['https://hooks.example.com/team-shop/x?token=1', true],
  ['https://HOOKS.example.com:443/team-shop/', true],
  ['https://hooks.example.com/team-shopping', false],
  ['https://hooks.example.com/team-shop/../team-bank', false],
  ['https://hooks.example.com/team-shop/%2e%2e/team-bank', false],
  ['https://hooks.example.com.example.net/team-shop', false],
  ['http://hooks.example.com/team-shop', false],
  ['https://hooks.example.com:8443/team-shop', false],
  ['no address', false],
])('receiver URL %s is allowed: %s', (url, isAllowed) => {
  expect(isReceiverUrlAllowed(url, ['https://hooks.example.com/team-shop'])).toBe(isAllowed);
});

it('allows any receiver without an allowlist, and none with an empty one', () => {
  expect(isReceiverUrlAllowed('https://anywhere.example.com', undefined)).toBe(true);
  expect(isReceiverUrlAllowed('https://anywhere.example.com', [])).toBe(false);
});
