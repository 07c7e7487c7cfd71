/** Packages the chart with the release's addresses as its defaults, and renders `install.yaml` from that package. */
import { copyFile, cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dump, load } from 'js-yaml';
import { chartMetadata } from './chart-metadata.ts';
import type { ReleaseParameters } from './parameters.ts';
import { run } from './run.ts';

const NAMESPACE = 'antipode-system';

/** Edits the text, because `helm show values` prints its comments. @throws unless one nested key has this name */
export function withDefault(values: string, key: string, value: string | undefined): string {
  if (value === undefined) return values;
  const line = new RegExp(`^  ${key}: .*$`, 'gm');
  if (values.match(line)?.length !== 1)
    throw new Error(`values.yaml does not have exactly one key named ${key}. Update hack/release/chart.ts.`);
  return values.replace(line, () => `  ${key}: ${JSON.stringify(value)}`);
}

interface ChartRequest {
  readonly root: string;
  readonly work: string;
  readonly output: string;
  readonly helm: string;
  readonly version: string;
  readonly parameters: ReleaseParameters;
}

/** @returns the path of the packaged `values.yaml` */
export async function buildChart({
  root,
  work,
  output,
  helm,
  version,
  parameters,
}: ChartRequest): Promise<string> {
  const chart = join(work, 'chart');
  await cp(join(root, 'charts/antipode'), chart, { recursive: true });
  await copyFile(join(root, 'LICENSE'), join(chart, 'LICENSE'));
  const values = join(chart, 'values.yaml');
  const withImage = withDefault(await readFile(values, 'utf8'), 'repository', parameters.image);
  await writeFile(values, withDefault(withImage, 'runbooks', parameters.runbooksUrl));
  const read = async (...path: string[]): Promise<unknown> => load(await readFile(join(...path), 'utf8'));
  const crds = await Promise.all(
    (await readdir(join(chart, 'files/crds'))).map((file) => read(chart, 'files/crds', file)),
  );
  const metadata = chartMetadata(await read(chart, 'Chart.yaml'), crds, parameters);
  await writeFile(join(chart, 'Chart.yaml'), dump(metadata));
  await run(helm, ['lint', '--strict', chart], work);
  await run(helm, ['package', chart, '--version', version, '--app-version', version], output);

  // Without a cluster, Helm assumes a Kubernetes version that depends on how Helm was built.
  const flags = ['--namespace', NAMESPACE, '--kube-version', '1.31.0'];
  const manifests = await run(helm, ['template', 'antipode', `antipode-${version}.tgz`, ...flags], output);
  const namespace = dump({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  const header = `# The Antipode ${version} operator with the chart's defaults. Use kubectl apply --server-side.\n`;
  await writeFile(join(output, 'install.yaml'), `${header}${namespace}${manifests}`);
  return values;
}
