/** Serves the shop's orders page on behalf of the lab's simulated Pods. It counts the rows that a DR test restored. */
import { createServer } from 'node:http';
import type { LabCsi } from '../harness/csi.ts';
import { freePort } from '../harness/ports.ts';
import { readRows } from '../harness/writer.ts';
import type { Lab } from '../lab/types.ts';

const PVC = 'data-db-0';

/** Answers requests to Deployment `shop/web`, wherever it is restored, until this process exits. */
export async function answerOrders(lab: Lab, csi: LabCsi): Promise<void> {
  const server = createServer((_request, response) => {
    countTested(lab, csi).then(
      (orders) => response.end(JSON.stringify({ orders })),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });
  const port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  server.unref();
  const annotations = { 'lab.antipode.dev/answered-by': String(port) };
  const patch = JSON.stringify({ spec: { template: { metadata: { annotations } } } });
  await lab.source.kubectl(['-n', 'shop', 'patch', 'deployment', 'web', '-p', patch]);
  await lab.source.kubectl(['-n', 'shop', 'rollout', 'status', 'deployment/web', '--timeout=60s']);
}

/** Counts the rows in the database that the running DR test restored. */
async function countTested({ recovery }: Lab, csi: LabCsi): Promise<number> {
  const names = await recovery.kubectl(['get', 'namespaces', '-l', 'antipode.dev/drill', '-o', 'name']);
  const namespace = /namespace\/(drill-.*-shop-data)/.exec(names)?.[1];
  if (namespace === undefined) throw new Error('no DR test is running');
  return (await readRows(await csi.recovery.volumePath(namespace, PVC))).rows;
}
