import { expect, test } from 'vitest';
import { parseResponse } from './contract.ts';

test.each([
  ['status', '<html>secret</html>'],
  ['status', '{"state":"Done","role":"Replica","lagSeconds":"secret"}'],
  ['status', '{"state":"Done","lagSeconds":0}'],
  ['promote', '{"state":"Done","role":"Replica"}'],
  ['demote', '{"state":"Done","role":"Primary"}'],
] as const)('%s is not confirmed by %s, which is not quoted', (verb, body) => {
  expect(parseResponse(body, verb)).toBeTypeOf('string');
  expect(parseResponse(body, verb)).not.toContain('secret');
});

test('unknown fields are ignored', () => {
  expect(parseResponse('{"state":"Done","role":"None","token":"7","new":1}\r\n', 'demote')).toMatchObject({
    token: '7',
  });
});
