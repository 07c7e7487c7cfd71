import { expect, test } from 'vitest';
import { digestsOf } from './digest.ts';
import type { StatusNotification } from './notification.ts';

const ended = (name: string, outcome: StatusNotification['outcome']): StatusNotification => ({
  id: `${name} ${outcome}`,
  event: 'FailoverEnded',
  outcome,
  scenario: `dr/${name}`,
  uid: '',
  source: '',
  since: '',
  summary: `dr/${name} ended`,
  action: `see status ${name}`,
});

test("a scenario's success is not sent before its earlier failure", () => {
  const digests = digestsOf([
    ended('blog', 'Succeeded'),
    ended('shop', 'Failed'),
    ended('wiki', 'Succeeded'),
    ended('shop', 'Succeeded'),
  ]);

  expect(digests.map((digest) => digest.map(({ id }) => id))).toEqual([
    ['blog Succeeded', 'wiki Succeeded'],
    ['shop Failed'],
    ['shop Succeeded'],
  ]);
});
