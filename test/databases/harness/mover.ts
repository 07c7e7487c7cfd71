/** Runs the real mover and restic on a container's volumes. Each PVC has a repository and a pre-filled volume. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { instant, toRfc3339 } from '../../../src/domain/base/time.ts';
import { withOverlay } from '../../../src/domain/data/databases/online-backup.ts';
import type { MoverResult } from '../../../src/domain/data/mover/task.ts';
import type { ResticCopy } from '../../../src/domain/objects/point-format/point.ts';
import type { OnlinePart } from '../../../src/replication/databases/online-backup.ts';
import { type EarlierCopy, fileOperation } from '../../../src/replication/volumes/mover/backup/backup.ts';
import type { ContainerHost } from './container.ts';

const entryPoint = join(import.meta.dirname, '../../../src/mover-pod/main.ts');
const READ_ONLY = ['unshare', '-m', 'sh', '-c', 'mount --bind -o ro volume/ volume/ && exec "$0" "$1"'];

export class LocalMover {
  readonly #site: ContainerHost;
  readonly #home: string;
  readonly #filled = new Map<string, EarlierCopy & { readonly volume: string }>();

  constructor(site: ContainerHost) {
    this.#site = site;
    this.#home = mkdtempSync(join(site.folder, 'mover-'));
  }

  /** As in a Pod, only a restore can write to its volume. */
  async run(
    operation: { readonly kind: string } & Record<string, unknown>,
    volume: string,
    claim = '',
  ): Promise<MoverResult> {
    const place = {
      path: await pathWithRestic(),
      home: this.#home,
      repository: join(this.#home, claim),
      entryPoint,
    };
    const wrapper = operation.kind.startsWith('Restore') ? [] : READ_ONLY;
    return startMover(place, operation, { volume, wrapper }).result();
  }

  async backUp(claim: string, volume: string, part: OnlinePart): Promise<ResticCopy> {
    const now = instant(Date.now());
    const request = {
      ...part,
      parent: this.#filled.get(claim),
      exclude: [],
      clone: undefined,
      isFullRead: false,
    };
    const result = await this.run(
      { ...fileOperation(request, now), point: 'p', owner: 'o', endedHosts: [] },
      volume,
      claim,
    );
    if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
    part.onSqlite?.(result.sqlite);
    return part.overlay === undefined
      ? { ...result, repository: claim, key: '', fullReadAt: toRfc3339(now) }
      : withOverlay(part.overlay, result, 0);
  }

  /** Refreshes the pre-filled volume. @returns its folder */
  async refresh(restic: ResticCopy): Promise<string> {
    const { snapshot, overlay, root, repository } = restic;
    const { volume = this.#site.volume(), restic: held } = this.#filled.get(repository) ?? {};
    const kind = 'Restore';
    const operation = {
      kind,
      snapshot,
      overlay,
      root,
      base: held?.snapshot,
      mustBeEmpty: false,
      hasSeed: false,
    };
    const result = await this.run({ ...operation, needsTrial: true }, volume, repository);
    if (result.kind !== 'Restored') throw new Error(JSON.stringify(result));
    this.#filled.set(repository, { volume, restic, instant: instant(Date.now()) });
    return volume;
  }
}
