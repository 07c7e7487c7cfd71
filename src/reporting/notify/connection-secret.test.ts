import { expect, it } from 'vitest';
import { formatOf } from '../../domain/views/notify/formats.ts';
import { parseConnectionSecret, withConnectionSecret } from './connection-secret.ts';

const pagerDuty = formatOf({ webhook: { format: 'PagerDuty' } });
const url = 'https://hunter2.example.com/dr';

it.each<[Record<string, string>, string]>([
  [{ token: 'hunter2' }, 'no key url'],
  [{ url: 'hunter2' }, 'invalid url'],
  [{ url: 'https://a:hunter2@example.com' }, 'invalid url'],
  [{ url: 'https://hunter2:99999' }, 'invalid url'],
  [{ url, headers: 'A: b\nhunter2' }, 'line 2 in headers'],
  [{ url, headers: 'Host: hunter2' }, 'line 1 of headers'],
  [{ url, token: 'Bearer hunter2' }, 'invalid token'],
  [{ url, password: 'hunter2' }, 'only one of username and password'],
  [{ url, token: 'hunter2', headers: 'Authorization: hunter2' }, 'several credentials'],
  [{ url, 'ca.crt': 'hunter2' }, 'invalid ca.crt'],
])('the Secret %j is rejected without quoting it', (values, problem) => {
  const parsed = parseConnectionSecret(values, formatOf({ webhook: {} }));
  expect(parsed).toContain(problem);
  expect(parsed).not.toContain('hunter2');
});

it('a user and password become basic authentication', () => {
  expect(
    parseConnectionSecret({ url, username: 'ada', password: 'a b\n' }, formatOf({ webhook: {} })),
  ).toMatchObject({
    headers: { authorization: `Basic ${btoa('ada:a b')}` },
  });
});

it('PagerDuty needs a routing key, but no URL', () => {
  expect(parseConnectionSecret({ url }, pagerDuty)).toContain('no key routingKey');
  expect(parseConnectionSecret({ routingKey: 'r\n' }, pagerDuty)).toMatchObject({
    url: 'https://events.pagerduty.com/v2/enqueue',
    routingKey: 'r',
  });
});

it('a DNS error does not name the host', async () => {
  const secret = { url, headers: {}, ca: undefined, routingKey: undefined };
  const message = 'failed to resolve hunter2.example.com: ETIMEOUT';
  const post = withConnectionSecret(async () => ({ kind: 'away', message }), secret);
  expect(await post({ url, headers: {}, body: '' }, new AbortController().signal)).toEqual({
    kind: 'away',
    message: "failed to resolve the Secret's host: ETIMEOUT",
  });
});
