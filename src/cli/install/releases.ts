/** Finds, renders and installs the Helm releases of the chart. */
import { loadAll } from 'js-yaml';
import { z } from 'zod';
import { type Fields, fieldsAt, isFields, parseJson, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { seconds } from '../../domain/time.ts';
import { SECRETS } from '../../kube/resource-types.ts';
import { pollUntil } from '../../runtime/poll.ts';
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
  /** Helm is working on it, or was killed. */
  readonly isPending: boolean;
  /** The values that the user has set. */
  readonly values: Fields;
  /** Those merged with the defaults of the installed chart. */
  readonly allValues: Fields;
}

const listing = z.array(
  z.object({ name: z.string(), namespace: z.string(), status: z.string(), chart: z.string() }),
);
const CHART = /^antipode-(?=\d+\.)/;
/** Without `--wait`, Helm has finished by then. */
const PENDING_GRACE = seconds(20);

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

const named = ({ name, namespace }: ReleaseName) => [name, `--namespace=${namespace}`];

/** Finds the release for the site's role, under any name and in any namespace. @throws InstallError */
export async function findRelease(site: Site, cli: CliContext): Promise<InstalledRelease | undefined> {
  const states = ['--deployed', '--failed', '--pending', '--uninstalling'];
  const output = await helmIn(
    site,
    ['list', '--all-namespaces', '--max=100000', '--output=json', ...states],
    cli,
  );
  const found: InstalledRelease[] = [];
  for (const { name, namespace, status, chart } of listing.parse(parseJson(output))) {
    if (!CHART.test(chart)) continue;
    const release = { site, name, namespace };
    const read = async (...flags: string[]) =>
      fieldsAt(
        parseJson(await helmIn(site, ['get', 'values', ...named(release), '--output=json', ...flags], cli)),
      ) ?? {};
    const values = await read();
    const part = values['part'] ?? 'operator';
    if (
      (part === 'operator') !== (site.role === 'objective') ||
      (part === 'observer' && site.role !== 'also')
    )
      continue;
    const [version, isPending] = [chart.replace(CHART, ''), status.startsWith('pending')];
    found.push({ ...release, version, isPending, values, allValues: await read('--all') });
  }
  if (found.length > 1)
    throw new InstallError(
      `${site.context} has several releases of the chart (${found.map(({ namespace, name }) => `${namespace}/${name}`).join(', ')}): manage them with Helm`,
    );
  return found[0];
}

const isObject = (value: unknown): value is KubeObject =>
  isFields(value) && textAt(value, 'metadata', 'name') !== undefined;
export const objectsIn = (yaml: string): readonly KubeObject[] => loadAll(yaml).filter(isObject);

export const installedObjects = async (
  release: ReleaseName,
  cli: CliContext,
): Promise<readonly KubeObject[]> =>
  objectsIn(await helmIn(release.site, ['get', 'manifest', ...named(release)], cli));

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

/** The Secrets in which Helm records the revisions. @throws KubeError */
export const revisionsOf = async (
  { site, name, namespace }: ReleaseName,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> =>
  (await site.cluster.list(SECRETS, { namespace, labelSelector: `owner=helm,name=${name}` }, signal)).items;

/**
 * A killed Helm leaves a pending revision, which blocks every later upgrade. Without that record, Helm continues from
 * the revision before it, and adopts the objects that were already created.
 * @param values all values, including those of the installed release
 * @throws InstallError, KubeError
 */
export async function applyRelease(release: ReleaseName, values: Fields, cli: CliContext): Promise<void> {
  const { clock, signal } = cli;
  const abandoned = await pollUntil({ clock, interval: seconds(2) }, signal, async (elapsed) => {
    const pending = (await revisionsOf(release, signal)).filter(({ metadata }) =>
      metadata.labels?.['status']?.startsWith('pending'),
    );
    return pending.length === 0 || elapsed >= PENDING_GRACE ? pending : undefined;
  });
  for (const { metadata } of abandoned) await release.site.cluster.remove(SECRETS, metadata, signal);
  const upgrade = () =>
    helmIn(release.site, ['upgrade', '--install', '--reset-values', ...named(release)], cli, values);
  // Helm repeats no request, and a busy API server can time out on the large CRDs.
  await upgrade().catch((error: unknown) => {
    if (!(error instanceof InstallError)) throw error;
    progress(cli, `${error.message}. Trying once more…`);
    return upgrade();
  });
}
