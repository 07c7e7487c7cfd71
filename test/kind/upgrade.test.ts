/**
 * Upgrades a plain Helm installation of 0.5.0, whose points are in the operator's emptyDir, and fails over from one of
 * its points and from a new one.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bash } from '../../hack/kind/bash.ts';
import { countOrders } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { ANTIPODE_VERSION } from '../../src/system/version.ts';
import { IMAGE, installEarlierChart } from './earlier.ts';
import { makeSite, type Site } from './site.ts';

const PAGE = 'operate/upgrade-and-uninstall';
let site: Site;
let earlierPoint: string;

const inDr = (...args: string[]) => site.clusters.objective.kubectl(['-n', 'dr', ...args]);
const until = (condition: string, object: string) =>
  inDr('wait', `--for=${condition}`, '--timeout=15m', object);
const apply = (kind: string, name: string, spec: object) =>
  site.clusters.objective.kubectl(['apply', '-f', '-'], {
    input: JSON.stringify({
      apiVersion: 'antipode.dev/v1alpha1',
      kind,
      metadata: { name, namespace: 'dr' },
      spec,
    }),
  });
const protect = (name: string, namespaces: readonly string[]) =>
  apply('DRScenario', name, {
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '15m', rto: '15m' },
    resources: { namespaces },
  });
async function execute(name: string, spec: object): Promise<void> {
  await apply('DRExecution', name, spec);
  await until('jsonpath={.status.phase}=Succeeded', `drx/${name}`);
}
const setPassword = (password: string) =>
  site.run(`kubectl --context eu-west -n notes create secret generic login --from-literal=password=${password} \\
    --dry-run=client -o yaml | kubectl --context eu-west apply -f -`);
const passwordIn = async (region: Cluster) =>
  atob(await region.kubectl(['-n', 'notes', 'get', 'secret/login', '-o', 'jsonpath={.data.password}']));
const operatorPods = () => site.run('kubectl -n antipode-system get pods -o name');

beforeAll(async () => {
  site = await makeSite('apart');
  await site.run(`make image IMAGE=${IMAGE} && docker push ${IMAGE}:${ANTIPODE_VERSION}`);
  const cwd = await installEarlierChart();
  await site.run('kubectl create namespace dr && kubectl --context eu-west create namespace notes');
  await setPassword('earlier');
  await protect('shop', ['shop', 'shop-data']);
  await protect('notes', ['notes']);
  await until('jsonpath={.status.recoveryPoint.verifiedAt}', 'drs/shop');
  await until('jsonpath={.status.phase}=Protected', 'drs/notes');
  await bash('kubectl dr capture notes -n dr --name earlier --keep', { cwd });
  earlierPoint = await inDr('get', 'rp', '-o', 'jsonpath={.items[?(@.spec.keep)].metadata.name}');
  await setPassword('later');
  await site.run('kubectl --context eu-west create namespace moved');
  await site.run('kubectl --context eu-west -n moved create configmap settings');
  await protect('moved', ['moved']);
  await until('jsonpath={.status.phase}=Protected', 'drs/moved');
  await execute('unfenced', { scenario: 'moved', kind: 'Failover' });
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

describe('a Helm installation of 0.5.0 without a store', { timeout: 1_800_000 }, () => {
  test('keeps its old Pod while the points have nowhere to go', async () => {
    const before = await operatorPods();
    const upgrade = 'helm upgrade antipode charts/antipode -n antipode-system --reset-then-reuse-values';

    await expect(site.run(upgrade)).rejects.toThrow('store.s3');
    await site.run(`${upgrade} --set image.repository=${IMAGE} --set-json 'store.s3={"bucket":"points",
      "region":"eu-central-1","endpoint":"http://127.0.0.1:1","credentialsSecret":"absent"}'`);

    await expect
      .poll(() => site.run('kubectl -n antipode-system get pods -o jsonpath={..terminated.message}'), {
        timeout: 300_000,
        interval: 2000,
      })
      .toContain('Secret absent');
    expect(await operatorPods()).toContain(before);
  });

  test('is upgraded as documented, and keeps every point', async () => {
    const digests = 'jsonpath={.items[*].status.digest}';
    const before = (await inDr('get', 'rp', '-o', digests)).split(' ');

    await site.follow(PAGE, 'With Helm');
    await site.follow('install-with-helm', '4');

    await until('jsonpath={.status.phase}=Protected', 'drs/notes');
    expect((await inDr('get', 'rp', '-o', digests)).split(' ')).toEqual(expect.arrayContaining(before));
    expect(await inDr('get', 'rp', '-o', 'jsonpath={..filesystem}{..missing}')).toBe('');
  });

  test('fails over from a point of 0.5.0', async () => {
    await execute('from-earlier', { scenario: 'notes', kind: 'Failover', recoveryPoint: earlierPoint });

    expect(await passwordIn(site.clusters.recovery)).toBe('earlier');
    await until('condition=Fenced', 'drs/notes');
  });

  test('fences a scenario that had failed over once its region is named, and fails it back', async () => {
    await until('jsonpath={.status.conditions[?(@.type=="Fenced")].reason}=PersonDecides', 'drs/moved');
    const message = await inDr('get', 'drs/moved', '-o', 'jsonpath={.status.conditions[*].message}');
    const [, epoch] = /antipode\.dev\/runs-in=\S+@(\d+)/.exec(message) ?? [];

    await inDr('annotate', 'drs/moved', `antipode.dev/runs-in=eu-north@${epoch}`);

    await until('condition=Fenced', 'drs/moved');
    await until('jsonpath={.status.phase}=Protected', 'drs/moved');
    await execute('back', { scenario: 'moved', kind: 'Failback' });
    expect(await inDr('get', 'drx/back', '-o', 'jsonpath={.status.plan.recoveryRegion}')).toBe('eu-west');
  });

  test('fails over from a new point after a region kill', async () => {
    const { source, recovery } = site.clusters;
    await source.kill();

    await execute('from-new', { scenario: 'shop', kind: 'Failover' });

    expect((await countOrders(source, recovery)).first).toBe(10_000);
  });
});
