import { expect, it } from 'vitest';
import { shopRecord } from '../../test/support/graph/render/shop.ts';
import { graphOf } from './published.ts';

const SHOP = { namespace: 'dr', name: 'shop' };

async function packed(value: unknown): Promise<string> {
  const zipped = new Blob([JSON.stringify(value)]).stream().pipeThrough(new CompressionStream('gzip'));
  return btoa(String.fromCharCode(...new Uint8Array(await new Response(zipped).arrayBuffer())));
}

it('reads the graph of a scenario from its ConfigMap', async () => {
  const graph = await packed(shopRecord);
  const asked: string[] = [];
  const answer = await graphOf(async (path) => {
    asked.push(path);
    return Response.json({ data: { graph } });
  }, SHOP);

  expect(answer).toEqual({ kind: 'graph', record: shopRecord });
  expect(asked).toEqual(['/api/kube/api/v1/namespaces/dr/configmaps/antipode-graph-shop']);
});

it.each([
  ['it is not there', { status: 404 }, {}, 'The graph is not published yet'],
  [
    'the user lacks permission',
    { status: 403 },
    {},
    'you do not have permission to get ConfigMaps in namespace dr',
  ],
  [
    'the cluster is unreachable',
    { status: 502 },
    { message: 'it is away' },
    'The graph could not be read: it is away',
  ],
  ['it is not packed', {}, { data: { graph: 'nonsense' } }, 'The published graph cannot be read'],
  ['it is empty', {}, {}, 'The published graph cannot be read'],
])('explains why there is no graph when %s', async (_, init, body, message) => {
  const answer = await graphOf(async () => Response.json(body, init), SHOP);

  expect(answer).toEqual({ kind: 'none', message: expect.stringContaining(message) as unknown });
});
