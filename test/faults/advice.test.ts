import { expect, it } from 'vitest';
import { commandsIn } from './advice.ts';

const choices = { scenario: 'shop', namespace: 'dr', region: 'eu-west', point: 'older' };

it.each([
  ['Fix the cause; captures are retried automatically.', []],
  ['To start it, run: kubectl dr failover shop -n dr', ['dr failover shop -n dr']],
  ['Fix it, then run kubectl dr failover again.', ['dr failover shop -n dr']],
  ['Choose: kubectl dr open shop REGION -n dr.', ['dr open shop eu-west -n dr']],
  [
    'List them with: kubectl dr points shop -n dr. Then run: kubectl dr failover shop -n dr --point POINT',
    ['dr failover shop -n dr --point older'],
  ],
  [
    `Confirm it: kubectl -n dr patch recoverypoint one --type=merge -p '{"spec":{"keep":null}}'.`,
    ['-n dr patch recoverypoint one --type=merge -p {"spec":{"keep":null}}'],
  ],
])('finds the commands in: %s', (text, commands) => {
  expect(commandsIn(text, choices).map((words) => words.join(' '))).toEqual(commands);
});
