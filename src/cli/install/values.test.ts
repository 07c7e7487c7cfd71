import { expect, test } from 'vitest';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import {
  changedValues,
  keptValues,
  parseImage,
  parseSetting,
  parseValuesFile,
  upgradeObstacle,
} from './values.ts';

const DIGEST = `@sha256:${'a'.repeat(64)}`;

test.each([
  ['localhost:5000/antipode', 'localhost:5000/antipode', ''],
  [`antipode:${ANTIPODE_VERSION}`, 'antipode', ''],
  ['example.com/team/antipode:dev', 'example.com/team/antipode', 'dev'],
  [`antipode${DIGEST}`, 'antipode', ANTIPODE_VERSION + DIGEST],
])('the image %s has a repository and a tag', (text, repository, tag) => {
  expect(parseImage(text)).toEqual({ image: { repository, tag } });
});

test.each([
  ['source:mover.maxPods=2', 'source', { mover: { maxPods: 2 } }],
  ['podLabels.example\\.com/role=a:b=c', undefined, { podLabels: { 'example.com/role': 'a:b=c' } }],
  ['image.tag=1.10', undefined, { image: { tag: '1.10' } }],
  ['shards=["a"]', undefined, { shards: ['a'] }],
])('--set %s is a value', (text, role, value) => {
  expect(parseSetting(text)).toEqual({ role, value });
});

test.each(['bothWays', 'west:a=1', 'a=1,b=2', 'a[0]=1', 'a={b,c}'])('--set %s is rejected', (text) => {
  expect(() => parseSetting(text)).toThrow('KEY=VALUE');
});

test("an upgrade keeps the packaged repository, but not the earlier chart's other defaults", () => {
  const values = { replicas: 2, resources: null };
  const allValues = { replicas: 2, logLevel: 'info', image: { repository: 'mirror', tag: '' } };
  expect(keptValues({ values, allValues })).toEqual({ ...values, image: { repository: 'mirror' } });
});

test('a downgrade is refused, and so is a new chart with a pinned old image', () => {
  const pinned = { version: '0.5.0', values: { image: { tag: '0.5.0' } } };
  expect(upgradeObstacle({ version: '100.0.0', values: {} }, {})).toContain('100.0.0');
  expect(upgradeObstacle({ version: '0.4.0', values: {} }, {})).toContain('0.5.0');
  expect(upgradeObstacle(pinned, {})).toContain('--image');
  expect(upgradeObstacle(pinned, parseImage('antipode'))).toBeUndefined();
});

test('the plan shows changed values only, and no list', () => {
  const after = { a: null, b: { c: 2 }, tag: '', extraEnv: [{ value: 'secret' }] };
  expect(changedValues({ a: null, b: { c: 1 } }, after)).toEqual(['b.c=2 (was 1)', 'extraEnv=[…]']);
});

// The results are those of Helm 4.2.
test.each([
  ['[yes, No, ON, off, y, "yes", yEs]', [true, false, true, false, true, 'yes', 'yEs']],
  [
    '[0644, 0o17, 089, 0x1F, 0b11, 1_000, -2, +.5, 1e3, 1.10]',
    [420, 15, 89, 31, 3, 1000, -2, 0.5, 1000, 1.1],
  ],
  [
    '[2026-01-01, 12:30, 1.2.3, 20Mi, _1, ., ~, Null]',
    ['2026-01-01', '12:30', '1.2.3', '20Mi', '_1', '.', null, null],
  ],
  ['{b: 1, b: 2}', { b: 2 }],
  ['{b: 1, <<: [{b: 2}, {b: 3, c: 3}], <<: {d: 4}}', { b: 2, c: 3, d: 4 }],
  [
    '[&team {b: 1, c: 1}, {<<: *team, c: 2}]',
    [
      { b: 1, c: 1 },
      { b: 1, c: 2 },
    ],
  ],
])('%s means what it means to Helm', (text, a) => {
  expect(parseValuesFile('values.yaml', `a: ${text}`)).toEqual({ a });
});

test.each(['- a', 'a: [', 'a: *missing', '<<: 1'])('%s is rejected with the name of the file', (text) => {
  expect(() => parseValuesFile('mine.yaml', text)).toThrow('--values mine.yaml');
});

test.each(['http://me:hunter2@proxy:3128', 'me:hunter2@proxy:3128', 'http://me:a/b@hunter2@proxy:3128'])(
  'the plan hides the password of the proxy %s',
  (httpsProxy) => {
    const [values, none] = [{ mover: { httpsProxy } }, { mover: { httpsProxy: '' } }];

    const lines = [
      changedValues({}, values),
      changedValues(values, none),
      changedValues(values, { mover: null }),
    ];

    expect(lines.join()).not.toContain('hunter2');
    expect(lines[0]).toEqual([expect.stringContaining('…@proxy:3128')]);
  },
);
