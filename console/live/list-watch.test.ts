import { expect, it } from 'vitest';
import { type Follower, follow } from './list-watch.ts';

const object = (name: string, resourceVersion: string) => ({ metadata: { name, resourceVersion } });
const listOf = (resourceVersion: string, ...names: readonly string[]) => ({
  metadata: { resourceVersion },
  items: names.map((name) => object(name, resourceVersion)),
});
const lines = (...events: readonly object[]) => events.map((event) => `${JSON.stringify(event)}\n`).join('');

/** Runs `follow` against these responses, one per request. Returns the requests and callbacks in order. */
async function followed(
  ...answers: readonly ((signal?: AbortSignal | null) => Response)[]
): Promise<readonly string[]> {
  const log: string[] = [];
  const ending = new AbortController();
  const to: Follower = {
    replaced: (items) => log.push(`all: ${items.map(({ metadata }) => metadata.name).join(' ')}`),
    changed: ({ metadata }, isGone) => log.push(`${isGone ? 'gone' : 'seen'}: ${metadata.name}`),
    interrupted: (why) => void (why !== undefined && log.push(`interrupted: ${why}`)),
  };
  const left = [...answers];
  const fetch = async (path: string, init?: RequestInit): Promise<Response> => {
    const answer = left.shift();
    if (answer === undefined) {
      ending.abort();
      throw new Error('ended');
    }
    log.push(`GET ${path}`);
    return answer(init?.signal);
  };
  await follow(
    { path: '/things', narrower: async () => '/mine/things' },
    to,
    { fetch, sleep: async () => {}, watchTiming: () => ({ silence: 20, pause: 0 }) },
    ending.signal,
  );
  return log;
}
const watchFrom = (version: string) =>
  `GET /things?watch=1&resourceVersion=${version}&allowWatchBookmarks=true`;

it('lists, reports changes, and resumes from the last bookmark when a watch has ended', async () => {
  const log = await followed(
    () => Response.json(listOf('5', 'a', 'b')),
    () =>
      new Response(
        lines(
          { type: 'MODIFIED', object: object('a', '6') },
          { type: 'DELETED', object: object('b', '7') },
          { type: 'BOOKMARK', object: { metadata: { resourceVersion: '9' } } },
        ),
      ),
    () => new Response(''),
  );

  expect(log).toEqual(['GET /things', 'all: a b', watchFrom('5'), 'seen: a', 'gone: b', watchFrom('9')]);
});

it.each([
  ['as the response', () => Response.json({ message: 'too old' }, { status: 410 })],
  ['as an event', () => new Response(lines({ type: 'ERROR', object: { code: 410, message: 'too old' } }))],
])('lists again when the version is too old, reported %s', async (_, gone) => {
  const log = await followed(
    () => Response.json(listOf('5', 'a')),
    gone,
    () => Response.json(listOf('20', 'c')),
  );

  expect(log).toEqual(['GET /things', 'all: a', watchFrom('5'), 'GET /things', 'all: c']);
});

it('falls back to one namespace when the user may not list all', async () => {
  const log = await followed(
    () => Response.json({ message: 'things is forbidden' }, { status: 403 }),
    () => Response.json(listOf('5', 'a')),
    () => new Response(''),
  );

  expect(log).toEqual(['GET /things', 'GET /mine/things', 'all: a', `GET /mine${watchFrom('5').slice(4)}`]);
});

it('reports an interruption, and resumes from the same version', async () => {
  const log = await followed(
    () => Response.json(listOf('5', 'a')),
    () => Response.json({ message: 'the API server does not answer' }, { status: 502 }),
    () => new Response(''),
  );

  expect(log).toEqual([
    'GET /things',
    'all: a',
    watchFrom('5'),
    'interrupted: the API server does not answer',
    watchFrom('5'),
  ]);
});

it('reopens an idle watch, because its connection may be dead', async () => {
  const silent = (signal?: AbortSignal | null) =>
    new Response(
      new ReadableStream({
        start: (controller) => signal?.addEventListener('abort', () => controller.error(signal.reason)),
      }),
    );
  const log = await followed(
    () => Response.json(listOf('5', 'a')),
    silent,
    () => new Response(lines({ type: 'MODIFIED', object: object('a', '6') })),
  );

  expect(log).toEqual(['GET /things', 'all: a', watchFrom('5'), watchFrom('5'), 'seen: a']);
});

it('reassembles events that arrive in chunks', async () => {
  const text = new TextEncoder().encode(lines({ type: 'ADDED', object: object('zoë', '6') }));
  const pieces = new ReadableStream<Uint8Array>({
    start(controller) {
      for (const byte of text) controller.enqueue(new Uint8Array([byte]));
      controller.close();
    },
  });
  const log = await followed(
    () => Response.json(listOf('5')),
    () => new Response(pieces),
  );

  expect(log.at(-1)).toBe('seen: zoë');
});
