/** Installs the previous release from the Git history, as its own documentation does. */
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { bash, kindDirectory } from '../../hack/kind/bash.ts';
import { s3Endpoint, shopIn } from '../../hack/kind/clusters.ts';
import { follow } from '../../hack/kind/follow.ts';

export const IMAGE = 'registry.example.com/antipode';

const [VERSION, COMMIT] = ['0.5.0', 'b1b6eeb1'];

/** Pushes the image, and builds the chart and the CLI of `make release` without its executable. @returns the checkout */
async function build(): Promise<string> {
  const cwd = join(kindDirectory(process.env), 'earlier');
  await rm(cwd, { recursive: true, force: true });
  await mkdir(cwd);
  await bash(`git archive ${COMMIT} | tar -xC '${cwd}' && ln -s "$PWD/node_modules" '${cwd}'`);
  const commands = `make image IMAGE=${IMAGE}
    docker push ${IMAGE}:${VERSION}
    node hack/bundle.ts
    mkdir dist/bin && chmod +x dist/cli/main.js && ln -s ../cli/main.js dist/bin/kubectl-dr
    sed -i 's#^  repository: .*#  repository: ${IMAGE}#' charts/antipode/values.yaml
    helm package charts/antipode --destination dist/release`;
  await bash(commands, { cwd, say: console.log });
  return cwd;
}

/** Follows the quick start until the shop is protected. */
export async function installEarlier(): Promise<void> {
  const cwd = await build();
  const reader = { cwd, shop: await shopIn('eu-west'), s3: await s3Endpoint(), say: console.log };
  for (const section of ['2', '3'])
    await follow(reader, 'quick-start', section, (text) =>
      text.replace('s3://points', '$&/earlier').replace(/^( +)bucket: points$/m, '$&\n$1prefix: earlier'),
    );
}

/** Runs the commands of the chart's README, which set up no store, key, mover or fencing. @returns the checkout */
export async function installEarlierChart(): Promise<string> {
  const cwd = await build();
  const readme = await readFile(join(cwd, 'charts/antipode/README.md'), 'utf8');
  const [, commands = 'false'] = /^```sh\n([\s\S]*?)^```/m.exec(readme) ?? [];
  await bash(commands.replaceAll('CHART', `dist/release/antipode-${VERSION}.tgz --wait`), {
    cwd,
    say: console.log,
  });
  return cwd;
}
