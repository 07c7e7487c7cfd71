/** Whether a repository stops growing when old recovery points are pruned. The mover runs as a process, without clusters. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathWithRestic, startMover } from '../../hack/harness/mover-process.ts';
import type { Figure } from './figures.ts';

const CYCLES = 200;
const PRUNE_EVERY = 20;
const KEEP = 5;
const FILES = 500;
const CHANGED = 10;

export async function measurePruning(): Promise<readonly Figure[]> {
  const home = mkdtempSync(join(tmpdir(), 'antipode-bench-'));
  const [volume, repository] = [join(home, 'volume'), join(home, 'repository')];
  const place = { path: await pathWithRestic(), home, repository };
  const run = async (operation: object) => {
    const result = await startMover(
      place,
      { ...operation, owner: 'bench', endedHosts: [] },
      { volume },
    ).result();
    if (result.kind === 'Failed') throw new Error(JSON.stringify(result));
  };
  const write = (index: number) => writeFileSync(join(volume, String(index % FILES)), randomBytes(65_536));
  const sizes: number[] = [];
  try {
    mkdirSync(volume);
    for (let index = 0; index < FILES; index += 1) write(index);
    for (let cycle = 1; cycle <= CYCLES; cycle += 1) {
      for (let index = 0; index < CHANGED; index += 1) write(cycle * CHANGED + index);
      await run({ kind: 'Backup', point: String(cycle) });
      if (cycle % PRUNE_EVERY !== 0) continue;
      const keep = Array.from({ length: KEEP }, (_, age) => String(cycle - age));
      await run({
        kind: 'Forget',
        keep,
        snapshots: readdirSync(join(repository, 'snapshots')),
        asOf: Date.now(),
      });
      sizes.push(
        Number.parseInt(execFileSync('du', ['-sb', repository], { encoding: 'utf8' }), 10) / 2 ** 20,
      );
    }
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
  const [early, late] = [
    Math.max(...sizes.slice(0, sizes.length / 2)),
    Math.max(...sizes.slice(sizes.length / 2)),
  ];
  return [
    { what: 'pruned repository, largest in cycles 1-100', value: early, unit: 'MiB' },
    { what: 'pruned repository, largest in cycles 101-200', value: late, unit: 'MiB' },
    { what: 'growth', value: late / early, unit: 'x', limit: 1.05 },
  ];
}
