/** Finds, renders and installs the Helm releases of the chart. */

import { z } from 'zod';
import { type Fields, fieldsAt, parseJson, textAt } from '../../api/fields.ts';
import { parseYaml } from '../../api/kubernetes-yaml.ts';
import { isKubeObject, type KubeObject } from '../../api/object.ts';
import { GROUP } from '../../api/v1alpha1/common.ts';
import { seconds } from '../../domain/base/time.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import type { CliContext } from '../context.ts';
import { InstallError } from './error.ts';
import type { Site } from './sites.ts';
import { progress } from './wait.ts';

export interface ReleaseName {
  readonly site: Site;
  readonly name: string;
  readonly namespace: string;
}

export interface InstalledRelease extends ReleaseName {
  readonly version: string;
  /** The values that the user has set. */
  readonly values: Fields;
  /** Those merged with the defaults of the installed chart. */
  readonly allValues: Fields;
}

const listing = z.array(z.object({ name: z.string(), namespace: z.string(), chart: z.string() }));
const CHART = /^antipode-(?=\d+\.)/;
/** Without `--wait`, Helm has finished by then. */
const PENDING_GRACE = seconds(20);
/** The revision that `install` last started. A flag would not do, because Helm copies labels to later revisions. */
const OWN_REVISION = `${GROUP}/installed-revision`;

async function helmIn(
  { context, helmFlags }: Site,
  args: readonly string[],
  cli: CliContext,
  values?: Fields,
): Promise<string> {
  try {
    return await cli.helm([...args, ...helmFlags], cli.signal, values);
  } catch (error) {
    throw error instanceof InstallError ? new InstallError(`${context}: ${error.message}`) : error;
  }
}

export const isFromChart = ({ metadata }: KubeObject): boolean =>
  CHART.test(metadata.labels?.['helm.sh/chart'] ?? '');

const named = ({ name, namespace }: ReleaseName) => [name, `--namespace=${namespace}`];

/** Finds the release for the site's role, under any name and in any namespace. @throws InstallError */
export async function findRelease(site: Site, cli: CliContext): Promise<InstalledRelease | undefined> {
  const states = ['--deployed', '--failed', '--pending', '--uninstalling'];
  const list = ['list', '--all-namespaces', '--max=100000', '--output=json', ...states];
  const output = await helmIn(site, list, cli);
  const found: InstalledRelease[] = [];
  for (const { name, namespace, chart } of listing.parse(parseJson(output))) {
    if (!CHART.test(chart)) continue;
    const release = { site, name, namespace };
    const read = async (...flags: string[]) =>
      fieldsAt(
        parseJson(await helmIn(site, ['get', 'values', ...named(release), '--output=json', ...flags], cli)),
      ) ?? {};
    const values = await read();
    const part = values['part'] ?? 'operator';
    if ((part === 'operator') !== (site.role === 'objective')) continue;
    if (part === 'observer' && site.role !== 'also') continue;
    const version = chart.replace(CHART, '');
    found.push({ ...release, version, values, allValues: await read('--all') });
  }
  if (found.length > 1)
    throw new InstallError(
      `${site.context} has several releases of the chart (${found.map(({ namespace, name }) => `${namespace}/${name}`).join(', ')}): manage them with Helm`,
    );
  return found[0];
}

export const objectsIn = (yaml: string): readonly KubeObject[] => parseYaml(yaml).filter(isKubeObject);

export const installedManifest = (release: ReleaseName, cli: CliContext): Promise<string> =>
  helmIn(release.site, ['get', 'manifest', ...named(release)], cli);

/** The console, the mover and observers have ServiceAccounts of their own. */
export const accountIn = (manifest: string): string =>
  objectsIn(
    manifest.split(/^---$/m).find((text) => text.includes('/templates/service-account.yaml')) ?? '',
  )[0]?.metadata.name ?? '';

/** Also validates the values and the Kubernetes version. @throws InstallError, KubeError */
export async function renderRelease(release: ReleaseName, values: Fields, cli: CliContext): Promise<string> {
  const { cluster } = release.site;
  const kubernetes = textAt(parseJson(await cluster.raw('/version', cli.signal)), 'gitVersion');
  const apis = (await cluster.discover(cli.signal)).flatMap(({ group, version }) =>
    group === '' ? [] : `${group}/${version}`,
  );
  const capabilities = [`--kube-version=${kubernetes}`, `--api-versions=${[...new Set(apis)].join(',')}`];
  return helmIn(release.site, ['template', ...named(release), ...capabilities], cli, values);
}

/** The Secrets in which Helm records the revisions, oldest first. @throws KubeError */
export async function revisionsOf(
  { site, name, namespace }: ReleaseName,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const labelSelector = `owner=helm,name=${name}`;
  const { items } = await site.cluster.list(SECRETS, { namespace, labelSelector }, signal);
  return items.toSorted((a, b) => numberOf(a) - numberOf(b));
}

const numberOf = (revision: KubeObject | undefined): number =>
  Number(revision?.metadata.labels?.['version'] ?? 0);
const isPending = (revision: KubeObject | undefined): boolean =>
  revision?.metadata.labels?.['status']?.startsWith('pending') === true;

/**
 * A killed Helm leaves a pending revision, which blocks every later upgrade. Without that record, Helm continues from
 * the revision before it, and adopts the objects that were already created.
 * @returns the number of the next revision
 * @throws InstallError if somebody else's Helm may still be running, KubeError
 */
async function clearPending(release: ReleaseName, { clock, signal }: CliContext): Promise<number> {
  const { site, name, namespace } = release;
  const revisions = await pollUntil({ clock, interval: seconds(2) }, signal, async (elapsed) => {
    const all = await revisionsOf(release, signal);
    return !isPending(all.at(-1)) || elapsed >= PENDING_GRACE ? all : undefined;
  });
  const last = revisions.at(-1);
  if (last === undefined || !isPending(last)) return numberOf(last) + 1;
  if (last.metadata.labels?.[OWN_REVISION] !== String(numberOf(last)))
    throw new InstallError(
      `${site.context}: another Helm command has not finished with ${namespace}/${name}. Wait for it, and run this command again. If it was killed, first run this in that cluster: kubectl -n ${namespace} delete secret ${last.metadata.name}`,
    );
  await site.cluster.remove(SECRETS, last.metadata, signal);
  return numberOf(revisions.at(-2)) + 1;
}

/**
 * @param values all values, including those of the installed release
 * @throws InstallError, KubeError
 */
export async function applyRelease(release: ReleaseName, values: Fields, cli: CliContext): Promise<void> {
  // Unlike Helm 3, Helm 4 would fail on a field that kubectl or a controller has changed.
  const isHelm4 = !(await cli.helm(['version', '--short'], cli.signal)).startsWith('v3.');
  const overwrite = isHelm4 ? ['--server-side=true', '--force-conflicts'] : [];
  const args = ['upgrade', '--install', '--reset-values', ...overwrite, ...named(release)];
  const upgrade = (revision: number) =>
    helmIn(release.site, [...args, `--labels=${OWN_REVISION}=${revision}`], cli, values);
  // Helm repeats no request, and a busy API server can time out on the large CRDs.
  await upgrade(await clearPending(release, cli)).catch(async (error: unknown) => {
    if (!(error instanceof InstallError)) throw error;
    progress(cli, `${error.message}. Trying once more…`);
    return upgrade(await clearPending(release, cli));
  });
}
