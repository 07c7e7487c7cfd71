/** An upgrade that would lose protection or data fails before it changes anything, and no release deletes a namespace. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { RELEASED } from '../../support/released.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply, aRegionHealth } from '../support/antipode.ts';
import { CHART, RELEASE } from './helm.ts';
import { helmOn, REGION, removeReleases } from './releases.ts';

const EARLIER = join(RELEASED, 'b1b6eeb1', 'chart.tgz');
const TEAM = 'chart-team';
const BUCKET = 'store.s3.bucket=points';
let lab: Lab;

const upgrade = (cluster: LabCluster, values: string, ...flags: string[]) =>
  helmOn(cluster, ['upgrade', RELEASE, CHART, `--set=replicas=0,${values}`, ...flags]);
const installEarlier = (cluster: LabCluster, values: string) =>
  helmOn(cluster, ['install', RELEASE, EARLIER, '--create-namespace', `--set=replicas=0,${values}`]);
/** @returns Helm's error, or nothing if it would upgrade */
const refusal = (cluster: LabCluster, values: string, ...flags: string[]): Promise<string> =>
  upgrade(cluster, values, '--dry-run=server', ...flags).then(
    () => '',
    (error: { stderr: string }) => error.stderr,
  );
const phaseOf = (cluster: LabCluster, namespace: string) =>
  cluster.kubectl(['get', 'namespace', namespace, '-o', 'jsonpath={.status.phase}']);

const aScenario = (namespace: string, name: string, store: Fields = {}): Fields => ({
  apiVersion: API_VERSION,
  kind: 'DRScenario',
  metadata: { namespace, name },
  spec: {
    source: { region: lab.source.name },
    recovery: { region: lab.recovery.name },
    objectives: { rpo: '15m', rto: '15m' },
    resources: { namespaces: [name] },
    replication: { store },
  },
});
const setStatus = (namespace: string, name: string, status: Fields) =>
  lab.objective.kubectl([
    '-n',
    namespace,
    'patch',
    'drs',
    name,
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status }),
  ]);

async function clear(): Promise<void> {
  await removeReleases(lab);
  await lab.objective.kubectl(['delete', 'namespace', 'dr', TEAM, '--ignore-not-found']);
}

beforeAll(async () => {
  lab = await getLab();
  await clear();
});
afterAll(clear);

test('an upgrade must start from 0.5.0', async () => {
  const first = join(RELEASED, '6e551e5', 'chart.tgz');
  await helmOn(lab.recovery, ['install', RELEASE, first, '--create-namespace', '--set=part=recovery']);

  expect(await refusal(lab.recovery, 'part=recovery')).toContain('must start from 0.5.0');
  await helmOn(lab.recovery, ['uninstall', RELEASE]);
});

describe('a region', () => {
  beforeAll(() => installEarlier(lab.source, 'part=source,mover.enabled=true,token.create=true'));

  test('refuses the defaults of an earlier chart, whatever else is set', async () => {
    const error = await refusal(lab.source, 'access.administrators={dr}', '--reuse-values');

    expect(error).toContain(`helm upgrade ${RELEASE} CHART --namespace ${RELEASE} --reset-then-reuse-values`);
  });

  test('does not become an operator because part is omitted', async () => {
    expect(await refusal(lab.source, 'logLevel=info')).toContain('--set part=source');
  });

  test('keeps its token and its pre-filled volumes without the values that created them', async () => {
    const token = () =>
      lab.source.kubectl(['-n', RELEASE, 'get', 'secret', REGION, '-o', 'jsonpath={.metadata.uid}']);
    const before = await token();

    await upgrade(lab.source, 'part=source,mover.enabled=false');
    await upgrade(lab.source, 'mover.maxPods=2', '--reuse-values');

    expect(await token()).toBe(before);
    await helmOn(lab.source, ['uninstall', RELEASE]);
    expect(await phaseOf(lab.source, 'antipode-data')).toBe('Active');
  });
});

describe('the operator', () => {
  beforeAll(async () => {
    await installEarlier(lab.objective, 'part=operator');
    await apply(lab.objective, [
      ...['dr', TEAM].map(aNamespace),
      ...[lab.source, lab.recovery].map((region) => aRegionHealth(region)),
      aScenario('dr', 'shop'),
      aScenario('dr', 'scratch', { filesystem: { path: '/tmp/points' } }),
      aScenario(TEAM, 'wiki', { s3: { bucket: 'wiki' } }),
    ]);
  });

  test('names every scenario that it would reject, and the values that prevent that', async () => {
    const problems = (await refusal(lab.objective, 'part=operator')).match(/^- .*/gm);

    expect(problems).toEqual([
      expect.stringMatching(`^- DRScenario ${TEAM}/wiki would .*'access.administrators=\\{dr,${TEAM}\\}'`),
      expect.stringMatching('^- DRScenario dr/shop would .*store.s3.bucket='),
      expect.stringMatching('^- DRScenario dr/scratch would .*filesystem.path'),
    ]);
    await lab.objective.kubectl(['-n', 'dr', 'delete', 'drs', 'scratch']);
    expect(await refusal(lab.objective, `${BUCKET},access.administrators={dr,chart-*}`)).toBe('');
  });

  test('is not blocked by a scenario that is already rejected, or by an existing namespace dr', async () => {
    const lastTransitionTime = '2027-01-01T00:00:00Z';
    const denied = {
      type: 'Accepted',
      status: 'False',
      reason: 'AccessDenied',
      message: '',
      lastTransitionTime,
    };
    await setStatus(TEAM, 'wiki', { conditions: [denied] });

    await upgrade(lab.objective, 'store.existingClaim=points');

    expect(await helmOn(lab.objective, ['get', 'manifest', RELEASE])).not.toMatch(/^kind: Namespace$/m);
  });

  test('keeps the PVC that has recovery points', async () => {
    await setStatus('dr', 'shop', { acceptedSpec: aScenario('dr', 'shop')['spec'] });

    expect(await refusal(lab.objective, BUCKET)).toContain('--set store.existingClaim=points');
    expect(await refusal(lab.objective, BUCKET, '--reuse-values')).toBe('');
  });

  test('creates the namespace dr if it is missing, and never deletes it', async () => {
    await lab.objective.kubectl(['delete', 'namespace', 'dr']);

    await upgrade(lab.objective, `${BUCKET},scenarioNamespaces={dr}`);
    await upgrade(lab.objective, BUCKET);
    await upgrade(lab.objective, `${BUCKET},access.administrators={ops}`);
    await helmOn(lab.objective, ['uninstall', RELEASE]);

    expect(await phaseOf(lab.objective, 'dr')).toBe('Active');
  });
});
