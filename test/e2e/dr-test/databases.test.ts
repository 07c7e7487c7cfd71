/**
 * Tests a database profile from the capture to `Proven`. Its scripts reach a local shell through the API server, and
 * variables stand in for the database. test/kind/databases.test.ts has real servers.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { at } from '../../../src/api/fields.ts';
import { DETECT_SCRIPT } from '../../../src/domain/data/databases/built-in.ts';
import { localShell } from '../../support/hooks/local-shell.ts';
import { done, type Exec } from '../../support/hooks/region.ts';
import { type Kubelet, startKubelet } from '../hooks/kubelet.ts';
import { redirectNodes } from '../hooks/node.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';
import { type VolumesWorld, volumesWorld } from '../volumes/support.ts';

const NAME = 'profiled';
const [labels, metadata] = [{ app: 'db' }, { namespace: NAME, name: 'db' }];
const containers = [{ name: 'db', image: 'renamed', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
const DATABASE = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata,
  spec: {
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: at(aClaim(metadata), 'spec') }],
  },
};
const PROFILE = {
  name: 'ledger',
  match: { processes: ['ledgerd'] },
  hold: 'held',
  holdForSnapshots: true,
  health: 'echo role primary',
  fingerprint: 'echo "$ROWS entries"',
  check: '[ -z "$DAMAGE" ] || fail "$DAMAGE"',
};
const INTACT = { ROWS: '40', DAMAGE: '' };

let lab: Lab;
let world: VolumesWorld;
let antipode: Antipode;
let app: SmallApp;
let kubelet: Kubelet;
let restored = INTACT;
const cleanups: (() => Promise<void>)[] = [];

const inPod: Exec = async (pod, request, signal) => {
  if (!request.command.includes(DETECT_SCRIPT))
    return localShell(pod.startsWith(NAME) ? INTACT : restored)(pod, request, signal);
  request.onLine?.('process ledgerd');
  return done;
};

beforeAll(async () => {
  lab = await getLab();
  world = await volumesWorld(lab, { backend: 'shared' });
  antipode = await installOn(lab);
  kubelet = await startKubelet(inPod);
  for (const region of [lab.source, lab.recovery]) cleanups.push(await redirectNodes(region, kubelet.port));
  app = smallApp(lab, antipode, NAME);
  await app.deploy(lab.source, [DATABASE]);
  await lab.source.kubectl(['-n', NAME, 'rollout', 'status', 'statefulset/db']);
  await app.declare({
    objectives: { rpo: '15m', rto: '10m' },
    replication: { databases: { profiles: [PROFILE] } },
  });
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  for (const cleanup of cleanups) await cleanup();
  await kubelet?.stop();
  await removeFromRegions(lab, [NAME]);
  await world?.end();
});

test('the profile holds its lock during the snapshot', async () => {
  const { volumes, graph } = await app.untilReplicatedFrom(lab.source);

  expect(graph?.warnings).toBeUndefined();
  expect(volumes).toMatchObject([
    {
      consistency: 'Application',
      preparedBy: 'Profile',
      pausedMillis: expect.any(Number),
      database: { profile: 'ledger' },
    },
  ]);
});

test('a DR test that reads the data makes the scenario Proven', async () => {
  const { steps = [] } = await app.execute('profiled-intact', { kind: 'Test' });

  expect(steps.find(({ kind }) => kind === 'Verify')).toMatchObject({ phase: 'Succeeded', token: 'Served' });
  expect(steps.filter(({ kind }) => kind === 'Check')).toMatchObject([{ phase: 'Succeeded' }]);
  expect(await app.untilReason('Proven', 'TestPassed')).toMatchObject({
    message: expect.stringContaining('1 database'),
  });
});

test('a DR test without the database does not', async () => {
  const status = await app.execute('profiled-omitted', {
    kind: 'Test',
    leaveOut: [`StatefulSet.apps/${NAME}/db`],
  });

  expect(conditionIn(status, 'Complete')?.reason).toBe('DataNotVerified');
  expect(await app.untilReason('Proven', 'DataNotVerified')).toMatchObject({ status: 'Unknown' });
});

test.each([
  ['empty', { ROWS: '0' }, 'entries'],
  ['damaged', { DAMAGE: 'bad page' }, 'bad page'],
])('a DR test fails if the database is %s', async (state, change, cause) => {
  restored = { ...INTACT, ...change };

  const { steps = [] } = await app.execute(`profiled-${state}`, { kind: 'Test' });

  expect(steps.filter(({ phase }) => phase === 'Failed')).toMatchObject([
    { kind: 'Check', message: expect.stringContaining(cause) },
  ]);
});
