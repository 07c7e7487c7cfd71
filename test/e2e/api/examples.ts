/** Finds the manifests and commands that users may copy: the code blocks in the documentation, and the files in examples/. */
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { loadAll } from 'js-yaml';
import { textAt } from '../../../src/api/fields.ts';
import { GROUP } from '../../../src/api/v1alpha1/common.ts';

const ROOT = path.join(import.meta.dirname, '../../..');
/** Also matches the indented blocks in list items. */
const YAML_BLOCK = /^( *)```ya?ml\n([\s\S]*?)^\1```/gm;
const SHELL_BLOCK = /^( *)```sh\n([\s\S]*?)^\1```/gm;

export interface Example {
  /** The file, and for a page the line of the block: `README.md:12`. */
  readonly where: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly object: unknown;
}

/**
 * Returns the manifests of Antipode's kinds in the documentation.
 * @throws YAMLException if a block is not valid YAML
 */
export async function documentedExamples(): Promise<readonly Example[]> {
  const pages = ['README.md', ...(await filesIn('docs', '.md'))];
  const examples = await Promise.all(pages.map(async (page) => examplesInPage(page, await read(page))));
  return examples.flat();
}

/**
 * Returns every manifest in examples/, so that a mistyped API group is not skipped.
 * The manifests for Flux and Argo CD are applied by the tests in test/e2e/gitops instead.
 * @throws YAMLException if a file is not valid YAML
 */
export async function exampleFiles(): Promise<readonly Example[]> {
  const files = (await filesIn('examples', '.yaml')).filter((file) => !/\/(flux|argo-cd)\//.test(file));
  const examples = await Promise.all(files.map(async (file) => parseExamples(file, await read(file))));
  // The replicator example has no resource of Antipode. test/kind applies it.
  return examples.flat().filter(({ where }) => !where.includes('/replicators/'));
}

/** Returns the commands in the `sh` blocks of the documentation and the READMEs, with continued lines joined. */
export async function documentedCommands(): Promise<readonly { page: string; command: string }[]> {
  const folders = await Promise.all(['docs', 'charts', 'examples'].map((folder) => filesIn(folder, '.md')));
  const commands = ['README.md', ...folders.flat()].map(async (page) =>
    [...(await read(page)).matchAll(SHELL_BLOCK)]
      .flatMap(({ 2: block = '' }) =>
        block
          .replaceAll(/\\\n */g, '')
          .trim()
          .split('\n'),
      )
      .map((line) => ({ page, command: line.trim() })),
  );
  return (await Promise.all(commands)).flat();
}

const read = (file: string): Promise<string> => readFile(path.join(ROOT, file), 'utf8');

async function filesIn(directory: string, extension: string): Promise<readonly string[]> {
  const names = await readdir(path.join(ROOT, directory), { recursive: true });
  return names
    .filter((name) => name.endsWith(extension))
    .map((name) => path.join(directory, name))
    .toSorted();
}

function examplesInPage(page: string, text: string): readonly Example[] {
  return [...text.matchAll(YAML_BLOCK)].flatMap(({ index, 1: indent = '', 2: block = '' }) => {
    const line = text.slice(0, index).split('\n').length;
    const yaml = block.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
    return parseExamples(`${page}:${line}`, yaml).filter(({ object }) =>
      textAt(object, 'apiVersion')?.startsWith(`${GROUP}/`),
    );
  });
}

const parseExamples = (where: string, yaml: string): readonly Example[] =>
  loadAll(yaml).map((object) => ({
    where,
    kind: textAt(object, 'kind') ?? '',
    namespace: textAt(object, 'metadata', 'namespace'),
    object,
  }));
