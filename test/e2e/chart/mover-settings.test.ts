/** The chart's values that reach a mover Pod. */
import { loadAll } from 'js-yaml';
import { expect, test } from 'vitest';
import { arrayAt, at } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { moverPod } from '../../../src/domain/data/mover/pod.ts';
import { type MoverSettings, parseSettings } from '../../../src/domain/data/mover/settings.ts';
import { CHART, helm, RELEASE } from './helm.ts';

const PROXY = "http://o'brien:a&b@proxy.example:3128";
const MOVER = ['--set=part=source,imagePullSecrets[0].name=registry'];

async function rendered(...flags: string[]) {
  const text = await helm(['template', RELEASE, CHART, '--namespace', RELEASE, ...MOVER, ...flags]);
  const objects = loadAll(text).filter(Boolean) as KubeObject[];
  const find = (kind: string) =>
    objects.find((one) => one.kind === kind && one.metadata.name === 'antipode-mover');
  const settings = parseSettings(find('ConfigMap'));
  if (settings === undefined) throw new Error('the chart has no mover settings');
  return { settings, account: find('ServiceAccount') };
}

const podWith = (settings: MoverSettings) => moverPod({ name: 'copy', marks: {} }, settings, 'task');

test("a mover gets the chart's proxy", async () => {
  const { settings } = await rendered(
    `--set-json=mover.httpsProxy=${JSON.stringify(PROXY)}`,
    '--set-json=mover.noProxy=".svc,10.0.0.0/8"',
  );

  expect(at(arrayAt(podWith(settings), 'spec', 'containers')[0], 'env')).toEqual([
    { name: 'HTTPS_PROXY', value: PROXY },
    { name: 'NO_PROXY', value: '.svc,10.0.0.0/8' },
  ]);
});

test("pull Secrets are the ServiceAccount's, but on OpenShift the Pod's", async () => {
  const [plain, openShift] = [await rendered(), await rendered('--api-versions=security.openshift.io/v1')];

  const places = [plain, openShift].map(({ account, settings }) => [
    account?.['imagePullSecrets'],
    (podWith(settings)['spec'] as { imagePullSecrets?: unknown }).imagePullSecrets,
  ]);

  const secrets = [{ name: 'registry' }];
  expect(places).toEqual([
    [secrets, undefined],
    [undefined, secrets],
  ]);
});
