import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { aRegion } from '../../../test/support/notify/statuses.ts';
import { instant } from '../../domain/base/time.ts';
import { notificationsOf } from '../../domain/views/notify/from-status.ts';
import { webhookMessage } from './messages.ts';

it('the verification example in the docs accepts a signed webhook and rejects a modified one', async () => {
  const page = readFileSync(new URL('../../../docs/design/notifications.md', import.meta.url), 'utf8');
  const code = /^```js\n([\s\S]*?)^```/m.exec(page)?.[1] ?? '';
  const { isGenuine } = await import(/* @vite-ignore */ `data:text/javascript,${encodeURIComponent(code)}`);
  const secret = `whsec_${Buffer.alloc(32, 1).toString('base64')}`;
  const [news] = notificationsOf(aRegion('Failed', 0, 3));
  if (news === undefined) throw new Error('expected a notification for a failed region');

  const message = webhookMessage('https://hooks.example.com', news, secret, instant(Date.now()));

  expect(isGenuine(message?.headers, message?.body, secret)).toBe(true);
  expect(isGenuine(message?.headers, `${message?.body} `, secret)).toBe(false);
});
