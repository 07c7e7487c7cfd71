/** Packages the chart with the release's addresses as its defaults, and renders `install.yaml` from that package. */
import { appendFile, copyFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dump } from 'js-yaml';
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

export async function buildChart({
  root,
  work,
  output,
  helm,
  version,
  parameters,
}: ChartRequest): Promise<void> {
  const chart = join(work, 'chart');
  await cp(join(root, 'charts/antipode'), chart, { recursive: true });
  await copyFile(join(root, 'LICENSE'), join(chart, 'LICENSE'));
  const values = join(chart, 'values.yaml');
  const withImage = withDefault(await readFile(values, 'utf8'), 'repository', parameters.image);
  await writeFile(values, withDefault(withImage, 'runbooks', parameters.runbooksUrl));
  if (parameters.homeUrl !== undefined)
    await appendFile(join(chart, 'Chart.yaml'), dump({ home: parameters.homeUrl }));
  await run(helm, ['lint', '--strict', chart], work);
  await run(helm, ['package', chart, '--version', version, '--app-version', version], output);

  // Without a cluster, Helm assumes a Kubernetes version that depends on how Helm was built.
  const flags = ['--namespace', NAMESPACE, '--kube-version', '1.31.0'];
  const manifests = await run(helm, ['template', 'antipode', `antipode-${version}.tgz`, ...flags], output);
  const namespace = dump({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  const header = `# The Antipode ${version} operator with the chart's defaults. Use kubectl apply --server-side.\n`;
  await writeFile(join(output, 'install.yaml'), `${header}${namespace}${manifests}`);
}
