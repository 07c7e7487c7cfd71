/** The CRDs outlive their Helm release. Another release can adopt them, with all objects, using --take-ownership. */
import { afterAll, beforeEach, expect, it } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { CHART, helm, RELEASE } from './helm.ts';
import { RELEASED_CHART } from './released.ts';
import { DEFINITIONS, helmOn, removeReleases } from './releases.ts';

const FORMER = `${RELEASE}-former`;
let lab: Lab;

beforeEach(async () => {
  lab = await getLab();
  await removeReleases(lab);
});

afterAll(async () => {
  await removeReleases(lab);
  await lab.objective.kubectl(['delete', 'namespace', FORMER, '--ignore-not-found']);
});

async function byKubectl(): Promise<void> {
  const input = await helm(['template', RELEASED_CHART, '--show-only', 'templates/crds.yaml']);
  await lab.objective.kubectl(['apply', '--server-side', '-f', '-'], { input });
}

async function byFormerRelease(): Promise<void> {
  await helmOn(lab.objective, ['install', 'former', RELEASED_CHART, '--create-namespace'], FORMER);
  await helmOn(lab.objective, ['uninstall', 'former', '--wait'], FORMER);
}

const uids = (): Promise<string> =>
  lab.objective.kubectl(['get', 'crd', ...DEFINITIONS, '-o', 'jsonpath={.items[*].metadata.uid}']);

it.each([
  ['applied with kubectl', byKubectl],
  ['left by a release with another name and namespace', byFormerRelease],
])('CRDs %s are adopted only with --take-ownership', async (_who, installCrds) => {
  await installCrds();
  const before = await uids();
  const install = ['install', RELEASE, CHART, '--create-namespace'];

  await expect(helmOn(lab.objective, install)).rejects.toThrow('cannot be imported');
  await helmOn(lab.objective, [...install, '--take-ownership', '--force-conflicts']);

  expect(await uids()).toBe(before);
});
