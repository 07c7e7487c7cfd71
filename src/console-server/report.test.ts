import { expect, it, onTestFinished } from 'vitest';
import { send, startConsole } from '../../test/support/console/console.ts';
import { anEnded } from '../../test/support/report/execution.ts';
import { aPublishedReport } from '../../test/support/report/published.ts';

const REPORT = '/api/reports/dr/fire';
const EXECUTION = '/apis/antipode.dev/v1alpha1/namespaces/dr/drexecutions?fieldSelector=metadata.name=fire';
const CONFIG_MAP = '/api/v1/namespaces/dr/configmaps/antipode-report-fire';
const { evidence, configMap, files } = aPublishedReport();
type Responses = Readonly<Record<string, readonly [status: number, body: object]>>;

/** The API server closes the connection for any other path. */
async function start(changes: Responses = {}) {
  const responses: Responses = {
    [EXECUTION]: [200, { items: [{ ...anEnded().object, status: { evidence } }] }],
    [CONFIG_MAP]: [200, configMap],
    ...changes,
  };
  const started = await startConsole(({ url = '', socket }, response) => {
    const [status, body] = responses[url] ?? [];
    if (status === undefined) socket.destroy();
    else response.writeHead(status).end(JSON.stringify(body));
  });
  onTestFinished(started.close);
  return started;
}

it('serves the verified files, and only within a session', async () => {
  const { ask, port } = await start();

  expect(JSON.parse((await ask(REPORT)).text)).toMatchObject(files);
  expect((await send(port, REPORT)).statusCode).toBe(403);
});

it.each<[string, Responses]>([
  ['was replaced', { [CONFIG_MAP]: [200, aPublishedReport().configMap] }],
  ['You do not have permission', { [CONFIG_MAP]: [403, {}] }],
  ['has been deleted', { [CONFIG_MAP]: [404, {}] }],
  ['HTTP status 500', { [CONFIG_MAP]: [500, {}] }],
  ['fire is forbidden', { [EXECUTION]: [403, { message: 'fire is forbidden' }] }],
  ['no signed report', { [EXECUTION]: [200, { items: [{}] }] }],
  ['dr/fire has been deleted', { [EXECUTION]: [200, { items: [] }] }],
])('serves no file, and reports "%s"', async (message, changes) => {
  const { ask } = await start(changes);

  expect(JSON.parse((await ask(REPORT)).text)).toEqual({
    kind: 'unavailable',
    message: expect.stringContaining(message),
  });
});

it.each([
  ['/api/reports/dr/unreachable', 502],
  ['/api/reports/dr/..', 404],
  ['/api/reports/dr/fire%2fstatus', 404],
])('responds to %s with %i', async (path, status) => {
  expect((await (await start()).ask(path)).status).toBe(status);
});
