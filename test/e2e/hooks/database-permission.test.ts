/** A scenario without any setting for databases is not protected until its database's profile may run. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { installRegion } from '../../../hack/harness/install.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { at } from '../../../src/api/fields.ts';
import { DETECT_SCRIPT } from '../../../src/domain/data/databases/built-in.ts';
import { done, type Exec } from '../../support/hooks/region.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';
import { type VolumesWorld, volumesWorld } from '../volumes/support.ts';
import { type Kubelet, startKubelet } from './kubelet.ts';
import { redirectNodes } from './node.ts';

const NAME = 'unprepared';
const [labels, metadata] = [{ app: 'db' }, { namespace: NAME, name: 'db' }];
const containers = [
  {
    name: 'db',
    image: 'postgres:18',
    env: [{ name: 'PGDATA', value: '/data' }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  },
];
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

/** Every script succeeds. The answer is both the path of the data and a fingerprint. */
const inPod: Exec = async (_pod, { command, onLine }) => {
  for (const line of command.includes(DETECT_SCRIPT) ? ['process postgres'] : ['/data', '40 orders'])
    onLine?.(line);
  return done;
};

let lab: Lab;
let world: VolumesWorld;
let antipode: Antipode;
let app: SmallApp;
let kubelet: Kubelet;
let restoreNodes: () => Promise<void>;

beforeAll(async () => {
  lab = await getLab();
  world = await volumesWorld(lab, { backend: 'shared' });
  antipode = await installOn(lab, { regionValues: ['volumes.snapshots=true', 'hooks.enabled=false'] });
  kubelet = await startKubelet(inPod);
  restoreNodes = await redirectNodes(lab.source, kubelet.port);
  app = smallApp(lab, antipode, NAME);
  await app.deploy(lab.source, [DATABASE]);
  await lab.source.kubectl(['-n', NAME, 'rollout', 'status', 'statefulset/db']);
  await app.declare({ objectives: { rpo: '12h', rto: '10m' } });
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await restoreNodes?.();
  await kubelet?.stop();
  await removeFromRegions(lab, [NAME]);
  await world?.end();
});

test('without the permission, the database is copied, and the scenario is at risk', async () => {
  await app.untilReason('VolumeDataProtected', 'DatabaseNotPrepared');
  const status = await app.untilReplicatedFrom(lab.source);

  expect(status).toMatchObject({ phase: 'AtRisk', recoveryPoint: { claimsWithData: 1 } });
  expect(conditionIn(status, 'Ready')?.message).toContain('hooks.enabled');
  expect(conditionIn(status, 'Proven')).toMatchObject({ status: 'Unknown', reason: 'NeverProven' });
});

test('the permission is followed by a capture, hours before the next one is due', async () => {
  for (const [region, part] of [
    [lab.source, 'source'],
    [lab.recovery, 'recovery'],
  ] as const)
    await installRegion(region, part, ['volumes.snapshots=true']);

  await app.untilReason('Ready', 'Protected');
  const { volumes } = await app.untilReplicatedFrom(lab.source);
  expect(volumes?.map(({ database }) => database)).toEqual([{ profile: 'postgresql' }]);
});
