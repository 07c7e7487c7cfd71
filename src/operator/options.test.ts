import { describe, expect, it } from 'vitest';
import { parseOptions } from './options.ts';

const required = ['--namespace', 'antipode', '--identity', 'pod-1'];

describe('the command line', () => {
  it('needs no more than a namespace and an identity', () => {
    expect(parseOptions(required)).toMatchObject({
      kind: 'options',
      options: {
        namespace: 'antipode',
        identity: 'pod-1',
        listen: { host: undefined, port: 8080 },
        failovers: { atOnce: 30, perHour: 0 },
        lease: { leaseDuration: 15_000 },
      },
    });
  });

  it.each([
    [[...required, '--administrators=Ops'], '--administrators.0: must be a namespace'],
    [['--identity', 'x'], '--namespace is required'],
    [['--namespace', 'x'], '--identity is required'],
    [[...required, '--listen', '8080'], '--listen is "8080": write HOST:PORT'],
    [[...required, '--listen', '::1:8080'], '[IPV6]:PORT'],
    [[...required, '--log-level', 'loud'], '--log-level is "loud"'],
    [[...required, '--lease-duration', '1s'], '--lease-duration must exceed --lease-renew-deadline'],
    [[...required, '--lease-duration', 'soon'], 'durations such as 15s'],
    [[...required, '--failovers-at-once=-1'], '--failovers-at-once is "-1": write a whole number'],
    [[...required, '--failovers-per-hour='], '--failovers-per-hour is "": write a whole number'],
    [[...required, '--shards=eu,US'], '--shards has "US"'],
    [[...required, '--shards=eu', '--shard=us'], '--shard is "us": add it to --shards'],
    [[...required, '--nonsense'], '--nonsense'],
    [
      [...required, '--notify', '[{"name":"pager","webhook":{"url":"pager"}}]'],
      '--notify must be a JSON list of receivers',
    ],
    [[...required, '--notify', 'pager'], '--notify must be a JSON list of receivers'],
  ])('reports what is wrong with %j', (args, message) => {
    const parsed = parseOptions(args);
    expect(parsed.kind).toBe('invalid');
    expect(parsed.kind === 'invalid' && parsed.message).toContain(message);
  });

  it.each([
    [[], { isClosed: false, stores: undefined }],
    [[], { administrators: ['dr', 'antipode'] }],
    [['--administrators='], { administrators: ['antipode'] }],
    [['--administrators=*', '--administrators=ops-*, dr'], { administrators: ['ops-*', 'dr', 'antipode'] }],
    [['--closed-regions'], { isClosed: true, stores: [] }],
    [['--allowed-stores', '/points/a, s3://b/c,'], { isClosed: false, stores: ['/points/a', 's3://b/c'] }],
  ])('derives the access policy from %j', (args, access) => {
    expect(parseOptions([...required, ...args])).toMatchObject({ options: { access } });
  });

  it.each([
    [[], undefined],
    [['--closed-regions'], []],
    [['--closed-regions', '--allowed-receivers', 'https://a.example.com'], ['https://a.example.com']],
  ])('derives the allowed notification receivers from %j', (args, allowed) => {
    expect(parseOptions([...required, ...args])).toMatchObject({
      options: { notify: { receivers: [], access: { receivers: allowed } } },
    });
  });

  it('prints help', () => {
    expect(parseOptions(['--help'])).toMatchObject({ kind: 'help' });
  });
});

it.each([
  ['[{"scenariosIn":["a"],"location":"s3://b","secret":["c"]}]', '"secret"'],
  ['["s3://a",{"scenariosIn":["a"],"location":"bucket"}]', '--allowed-stores[1].location'],
  ['[{"scenariosIn"', 'JSON list'],
])('rejects the list of stores %s and names the mistake', (list, named) => {
  const parsed = parseOptions(['--namespace=a', '--identity=b', `--allowed-stores=${list}`]);

  expect(parsed).toEqual({ kind: 'invalid', message: expect.stringContaining(named) });
});
