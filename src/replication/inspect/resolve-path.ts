/** Finds the entry of a snapshot that a typed path means, through links and other spellings of its names. */
import { firstFew } from '../../domain/base/first-few.ts';
import { InspectError } from './error.ts';
import { listedName, nameMatcher } from './file-names.ts';
import type { TreeNode } from './tree.ts';

/** Each costs a run of restic. */
const MAX_LINKS = 8;

export interface Resolved {
  readonly path: Buffer;
  /** Undefined for a folder. */
  readonly node: TreeNode | undefined;
}

const pathOf = (nodes: readonly TreeNode[]): Buffer =>
  Buffer.from(`/${nodes.map(({ name }) => name.toString('latin1')).join('/')}`, 'latin1');

const namesIn = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.');

/** @throws InspectError */
export async function resolvePath(
  typed: string,
  readFolder: (path: Buffer) => AsyncIterable<TreeNode>,
): Promise<Resolved> {
  const remaining = namesIn(typed);
  const walked: TreeNode[] = [];
  const links: string[] = [];
  const notFound = (): InspectError =>
    new InspectError(
      `${[`${typed} is not in this recovery point`, ...new Set(links)].join('; ')}. Paths start at the top of the volume, not at its mount point`,
    );
  const isFolder = (): boolean => (walked.at(-1)?.type ?? 'dir') === 'dir';
  for (let name = remaining.shift(); name !== undefined; name = remaining.shift()) {
    if (!isFolder()) throw notFound();
    const node = name === '..' ? walked.pop() : await bestMatch(name, readFolder(pathOf(walked)));
    if (node === undefined) throw notFound();
    if (node.type === 'symlink') {
      const target = listedName(node.target);
      links.push(`${listedName(pathOf([...walked, node]))} is a link to ${target}`);
      // What an absolute link means depends on where a Pod mounts the volume.
      if (target.startsWith('/') || links.length > MAX_LINKS) throw notFound();
      remaining.unshift(...namesIn(target));
    } else if (name !== '..') walked.push(node);
  }
  return { path: pathOf(walked), node: isFolder() ? undefined : walked.at(-1) };
}

async function bestMatch(name: string, nodes: AsyncIterable<TreeNode>): Promise<TreeNode | undefined> {
  const rankOf = nameMatcher(name);
  const byRank = new Map<number, TreeNode[]>();
  for await (const node of nodes) {
    const rank = rankOf(node.name);
    if (rank === 0) return node;
    if (rank > 0) byRank.getOrInsert(rank, []).push(node);
  }
  const best = byRank.get(Math.min(...byRank.keys())) ?? [];
  if (best.length <= 1) return best[0];
  const names = best.map((node) => listedName(node.name));
  throw new InspectError(`${name} matches ${firstFew(names, 3)}: copy the name from kubectl dr files`);
}
