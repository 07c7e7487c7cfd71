/** Installs an earlier release from the Git history, and protects the shop, as its own quick start does. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { bash, kindDirectory } from '../../hack/kind/bash.ts';
import { s3Endpoint, shopIn } from '../../hack/kind/clusters.ts';
import { follow } from '../../hack/kind/follow.ts';

export const IMAGE = 'registry.example.com/antipode';

/** The commit of each release, and the pages of docs/getting-started that have the first three sections. */
const RELEASES = {
  '0.3.0': { commit: '38a3c196', pages: ['quick-start', 'quick-start', 'quick-start'] },
  '0.4.0': { commit: '816c95d6', pages: ['quick-start', 'quick-start', 'protect'] },
};

export async function installEarlier(version: keyof typeof RELEASES): Promise<void> {
  const { commit, pages } = RELEASES[version];
  const cwd = join(kindDirectory(process.env), 'earlier');
  await rm(cwd, { recursive: true, force: true });
  await mkdir(cwd);
  await bash(`git archive ${commit} | tar -xC '${cwd}' && ln -s "$PWD/node_modules" '${cwd}'`);
  // These are the chart and the CLI of `make release`, without the minutes that its executable takes.
  // The image gets the current Node.js, which needs libatomic.
  const build = `echo 'COPY --from=build /usr/lib/*/libatomic.so.1 /usr/lib/' >>Dockerfile
    make image IMAGE=${IMAGE}
    docker push ${IMAGE}:${version}
    npm run build
    mkdir dist/bin && chmod +x dist/cli/main.js && ln -s ../cli/main.js dist/bin/kubectl-dr
    sed -i 's#^  repository: .*#  repository: ${IMAGE}#' charts/antipode/values.yaml
    helm package charts/antipode --destination dist/release`;
  const reader = { cwd, shop: await shopIn('eu-west'), s3: await s3Endpoint(), say: console.log };
  for (const [index, page] of pages.entries())
    await follow(reader, `getting-started/${page}`, `${index + 1}`, (text) =>
      text.startsWith('make image') ? build : text.replace(/^( +)bucket: points$/m, '$&\n$1prefix: earlier'),
    );
}
