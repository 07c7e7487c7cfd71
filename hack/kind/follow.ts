/** Runs the commands on a documentation page verbatim, and answers their prompts. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type BashOptions, bash } from './bash.ts';

export interface Reader extends BashOptions {
  /** The checkout in which commands run and files are saved. */
  readonly cwd: string;
  /** The real addresses of the shop and the S3 server, which replace the examples on the page. */
  readonly shop: string;
  readonly s3: string;
  /** Receives each command and each file before it is used. */
  readonly show?: (text: string) => void;
}

/**
 * Runs a section's shell blocks, and saves each YAML block under the file name in its first line.
 * @param page the path in docs, without `.md`
 * @param heading a prefix of the section's heading, e.g. `1.`
 * @param change rewrites each command and file before it is used
 * @throws Error if a command fails or the page has no such section
 */
export async function follow(
  { shop, s3, show, ...options }: Reader,
  page: string,
  heading: string,
  change: (text: string) => string = (text) => text,
): Promise<void> {
  for (const { language, text } of await blocksOf(join(options.cwd, 'docs', `${page}.md`), heading)) {
    const name = /^# (\S+\.yaml)\n/.exec(text)?.[1];
    if (language !== 'sh' && name === undefined) continue;
    const typed = change(text)
      .replaceAll(
        /^(kubectl dr (install|uninstall|failover|failback|restore|region (dis)?connect)|antipode recover(?=.* --image)) /gm,
        '$&--yes ',
      )
      .replaceAll('https://a.shop.example.com/', shop)
      .replaceAll('https://s3.example.com', s3);
    show?.(typed);
    if (name === undefined) await bash(typed, options);
    else await writeFile(join(options.cwd, name), typed);
  }
}

/**
 * Changes the scenario of the quick start. Its RPO suits cloud storage; kind's storage is fast enough for a minute.
 * @param volumes the contents of `replication.volumes`
 * @param more further lines of `replication`
 */
export const shopWith =
  ({ rpo = '1m', volumes = '', more = '' } = {}) =>
  (text: string): string => {
    if (!text.startsWith('# shop.yaml')) return text;
    const documentedRpo = 'rpo: 15m';
    if (!text.includes(documentedRpo)) throw new Error(`shop.yaml no longer has "${documentedRpo}"`);
    const replication = volumes + more === '' ? '' : `  replication:\n    volumes: { ${volumes} }\n${more}`;
    return text.replace(documentedRpo, `rpo: ${rpo}`) + replication;
  };

async function blocksOf(page: string, heading: string): Promise<{ language: string; text: string }[]> {
  const content = await readFile(page, 'utf8');
  const [, ...sections] = content.split(/^##+ /m);
  const section = sections.find((text) => text.startsWith(heading));
  if (section === undefined) throw new Error(`${page} has no section "${heading}"`);
  const blocks = section.matchAll(/^```(\w+)\n([\s\S]*?)^```/gm);
  return [...blocks].map(([, language = '', text = '']) => ({ language, text }));
}
