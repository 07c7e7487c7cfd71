/** Installs an earlier release from the Git history, as its own documentation does. */
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { bash, kindDirectory } from '../../hack/kind/bash.ts';
import { s3Endpoint, shopIn } from '../../hack/kind/clusters.ts';
import { follow } from '../../hack/kind/follow.ts';

export const IMAGE = 'registry.example.com/antipode';

const COMMITS = { '0.3.0': '38a3c196', '0.5.0': 'b1b6eeb1' };

/** Pushes the image, and builds the chart and the CLI of `make release` without its executable. @returns the checkout */
async function build(version: keyof typeof COMMITS): Promise<string> {
  const cwd = join(kindDirectory(process.env), 'earlier');
  await rm(cwd, { recursive: true, force: true });
  await mkdir(cwd);
  await bash(`git archive ${COMMITS[version]} | tar -xC '${cwd}' && ln -s "$PWD/node_modules" '${cwd}'`);
  // The image gets the current Node.js, which needs libatomic.
  const commands = `grep -q libatomic Dockerfile || echo 'COPY --from=build /usr/lib/*/libatomic.so.1 /usr/lib/' >>Dockerfile
    make image IMAGE=${IMAGE}
    docker push ${IMAGE}:${version}
    node hack/bundle.ts
    mkdir dist/bin && chmod +x dist/cli/main.js && ln -s ../cli/main.js dist/bin/kubectl-dr
    sed -i 's#^  repository: .*#  repository: ${IMAGE}#' charts/antipode/values.yaml
    helm package charts/antipode --destination dist/release`;
  await bash(commands, { cwd, say: console.log });
  return cwd;
}

/** Follows the quick start until the shop is protected. */
export async function installEarlier(version: '0.3.0'): Promise<void> {
  const cwd = await build(version);
  const reader = { cwd, shop: await shopIn('eu-west'), s3: await s3Endpoint(), say: console.log };
  for (const section of ['2', '3'])
    await follow(reader, 'getting-started/quick-start', section, (text) =>
      text.replace(/^( +)bucket: points$/m, '$&\n$1prefix: earlier'),
    );
}

/** Runs the commands of the chart's README, which set up no store, key, mover or fencing. @returns the checkout */
export async function installEarlierChart(version: '0.5.0'): Promise<string> {
  const cwd = await build(version);
  const readme = await readFile(join(cwd, 'charts/antipode/README.md'), 'utf8');
  const [, commands = 'false'] = /^```sh\n([\s\S]*?)^```/m.exec(readme) ?? [];
  await bash(commands.replaceAll('CHART', `dist/release/antipode-${version}.tgz --wait`), {
    cwd,
    say: console.log,
  });
  return cwd;
}
