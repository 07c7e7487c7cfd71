import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { KubeError } from '../errors.ts';
import type { ApiResponse } from './api-request.ts';
import { listAll, MAX_PAGE_BYTES, readList } from './list.ts';
import type { Transport } from './transport.ts';

const type = { group: '', version: 'v1', resource: 'pods', kind: 'Pod', namespaced: true, verbs: ['list'] };
const { signal } = new AbortController();
const gone = new KubeError('Gone', 'expired', { cluster: 'test', status: 410 });

/** Answers the calls in order; keeps their paths. */
function answering(answers: readonly (object | KubeError)[]): Transport & { readonly paths: string[] } {
  const left = [...answers];
  const paths: string[] = [];
  return {
    paths,
    cluster: 'test',
    call: async ({ path }): Promise<ApiResponse> => {
      paths.push(path);
      const next = left.shift();
      if (next === undefined || next instanceof KubeError) throw next ?? new Error('not expected');
      return { kind: 'ok', text: JSON.stringify(next) };
    },
    stream: () => Promise.reject(new Error('not expected')),
    pass: () => Promise.reject(new Error('not expected')),
    relay: () => Promise.reject(new Error('not expected')),
    throttledResponses: () => 0,
    webSocket: () => Promise.reject(new Error('not expected')),
    close: () => Promise.resolve(),
    renew: () => undefined,
  };
}
const page = (resourceVersion: string, names: readonly string[], next?: string): object => ({
  metadata: { resourceVersion, continue: next },
  items: names.map((name) => ({ metadata: { name } })),
});

test('a list whose continue token expires is restarted, and discards the first attempt', async () => {
  const transport = answering([page('1', ['old'], 'more'), gone, page('7', ['a'], 'next'), page('7', ['b'])]);
  const list = await listAll(transport, type, { namespace: 'shop', pageSize: 1 }, signal);
  expect(list).toEqual({
    resourceVersion: '7',
    items: ['a', 'b'].map((name) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name } })),
  });
  const first = '/api/v1/namespaces/shop/pods?limit=1';
  expect(transport.paths).toEqual([first, `${first}&continue=more`, first, `${first}&continue=next`]);
});

test('a list that keeps expiring eventually fails', async () => {
  const rounds = Array.from({ length: 4 }, () => [page('1', ['a'], 'more'), gone]).flat();
  await expect(listAll(answering(rounds), type, { pageSize: 1 }, signal)).rejects.toBe(gone);
});

test('a response that is not a list is an error, not an empty list', async () => {
  await expect(listAll(answering([{ items: [] }]), type, { pageSize: 1 }, signal)).rejects.toMatchObject({
    code: 'Malformed',
  });
  const nameless = { metadata: { resourceVersion: '1' }, items: [{ spec: {} }] };
  await expect(listAll(answering([nameless]), type, { pageSize: 1 }, signal)).rejects.toMatchObject({
    code: 'Malformed',
  });
});

/** Serves objects of which eight fill a page, and keeps the requested limits. */
function servingLarge(count: number, { isPaging }: { readonly isPaging: boolean }) {
  const data = 'x'.repeat(MAX_PAGE_BYTES / 8);
  const limits: number[] = [];
  const call: Transport['call'] = async ({ path, read }) => {
    const search = new URL(path, 'https://test').searchParams;
    const [start, limit] = [Number(search.get('continue')), Number(search.get('limit'))];
    const end = isPaging ? Math.min(count, start + limit) : count;
    limits.push(limit);
    function* body(): Generator<Buffer> {
      const more = end < count ? { continue: String(end), remainingItemCount: count - end } : {};
      yield Buffer.from(`{"metadata":${JSON.stringify({ resourceVersion: '1', ...more })},"items":[`);
      for (let index = start; index < end; index += 1)
        yield Buffer.from(`{"metadata":{"name":"${index}"},"data":"${data}"}${index + 1 < end ? ',' : ']}'}`);
    }
    return { kind: 'ok', text: (await read?.(Readable.from(body()))) ?? '' };
  };
  return { ...answering([]), call, limits };
}

const TEN_NAMES = Array.from({ length: 10 }, (_, index) => String(index));

test('a page that is too large is requested again with fewer objects, and none is lost or repeated', async () => {
  const transport = servingLarge(10, { isPaging: true });
  const estimates: number[] = [];
  const { items } = await listAll(
    transport,
    type,
    { onEstimate: (count) => estimates.push(count), pageSize: 500 },
    signal,
  );
  expect(items.map(({ metadata }) => metadata.name)).toEqual(TEN_NAMES);
  expect(transport.limits).toEqual([500, 3, 3, 3, 3]);
  expect(estimates).toEqual([10, 10, 10]);
});

test('a large list from a server that ignores the limit is read to its end', async () => {
  const { items } = await listAll(servingLarge(10, { isPaging: false }), type, { pageSize: 500 }, signal);
  expect(items.map(({ metadata }) => metadata.name)).toEqual(TEN_NAMES);
});

test('an error of the transform stops a streamed list, and is thrown unchanged', async () => {
  const refusal = new Error('too large');
  const refuse = (): never => {
    throw refusal;
  };
  await expect(
    listAll(servingLarge(10, { isPaging: true }), type, { pageSize: 500, transform: refuse }, signal),
  ).rejects.toBe(refusal);
});

function inChunks(text: string, size: number): Readable {
  const bytes = Buffer.from(text);
  const count = Math.ceil(bytes.length / size);
  return Readable.from(
    Array.from({ length: count }, (_, index) => bytes.subarray(index * size, (index + 1) * size)),
  );
}

test('any list is split into its items and the rest, wherever its chunks end', async () => {
  const awkward = fc.constantFrom('\\', '\\"', '"items":[', '],{', 'ü😀');
  const item = fc.record({ items: fc.array(awkward), value: fc.jsonValue({ maxDepth: 2 }) });
  await fc.assert(
    fc.property(
      fc.array(item, { maxLength: 4 }),
      fc.integer({ min: 1, max: 40 }),
      fc.nat(2),
      async (items, size, indent) => {
        const list = {
          before: [1, { items: [2] }],
          items,
          metadata: { continue: '],', items: [3] },
          after: [4],
        };
        const found: string[] = [];
        const body = inChunks(JSON.stringify(list, undefined, indent), size);
        const rest = await readList(body, (json) => found.push(JSON.stringify(JSON.parse(json))) > 0, 10);
        expect(found).toEqual(items.map((value) => JSON.stringify(value)));
        expect(JSON.parse(rest)).toEqual({ ...list, items: [] });
      },
    ),
  );
});

test('a small list is returned whole', async () => {
  expect(await readList(inChunks('{"items":[1,2]}', 3), () => false)).toBe('{"items":[1,2]}');
});

test('a truncated list is not valid JSON', async () => {
  const rest = await readList(inChunks('{"metadata":{},"items":[{},{"a', 3), () => true, 0);
  expect(() => JSON.parse(rest)).toThrow(SyntaxError);
});
