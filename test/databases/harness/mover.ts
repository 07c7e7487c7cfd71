/** Runs the real mover and restic on a container's volumes. Each PVC has a repository and a pre-filled volume. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { PASSWORD, pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { instant, toRfc3339 } from '../../../src/domain/base/time.ts';
import { withOverlay } from '../../../src/domain/data/databases/online-backup.ts';
import { KEY_HINT, REPOSITORIES, snapshotsOf } from '../../../src/domain/data/mover/repository.ts';
import type { MoverResult } from '../../../src/domain/data/mover/task.ts';
import { onlySnapshots } from '../../../src/domain/objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../../src/domain/objects/point-format/point.ts';
import type { OnlinePart } from '../../../src/replication/databases/online-backup.ts';
import { cheapKeyFor, openRepository } from '../../../src/replication/points/restic-format.ts';
import { type EarlierCopy, fileOperation } from '../../../src/replication/volumes/mover/backup/backup.ts';
import { retagSnapshot, surveyRepository } from '../../../src/replication/volumes/mover/repository/survey.ts';
import { createSlots } from '../../../src/system/runtime/slots.ts';
import { never } from '../../support/hooks/region.ts';
import { silent } from '../../support/silent-log.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import type { ContainerHost } from './container.ts';

const entryPoint = join(import.meta.dirname, '../../../src/mover-pod/main.ts');
const READ_ONLY = ['unshare', '-m', 'sh', '-c', 'mount --bind -o ro volume/ volume/ && exec "$0" "$1"'];

export class LocalMover {
  /** The recovery point that the next copies belong to. */
  point = 'p';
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
      repository: join(this.#home, REPOSITORIES, claim),
      entryPoint,
    };
    const wrapper = operation.kind.startsWith('Restore') ? [] : READ_ONLY;
    return startMover(place, operation, { volume, wrapper }).result();
  }

  /** @returns undefined if the base in `part` cannot serve again */
  async backUp(claim: string, volume: string, part: OnlinePart): Promise<ResticCopy | undefined> {
    const now = instant(Date.now());
    const request = {
      ...part,
      parent: this.#filled.get(claim),
      exclude: [],
      clone: undefined,
      isFullRead: false,
    };
    const result = await this.run(
      { ...fileOperation(request, now), point: this.point, owner: 'o', endedHosts: [] },
      volume,
      claim,
    );
    if (result.kind === 'Differs') return undefined;
    if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
    if (result.sqlite !== undefined) part.onSqlite?.(result.sqlite);
    if (part.overlay !== undefined) return withOverlay(part.overlay, result, 0);
    const [store, format] = [directoryStore(this.#home), { openRepository, cheapKeyFor }];
    const access = {
      connection: () => ({ url: '', password: PASSWORD }),
      mover: { store, format, slots: createSlots(), log: silent },
    };
    const survey = await surveyRepository({ repository: claim }, access, never);
    const [base, digest] = [part.logged?.base, result.unloggedDigest];
    const replay = digest === undefined ? undefined : { digest, since: now, bytes: 0 };
    if (base === undefined)
      return { ...result, replay, repository: claim, key: '', fullReadAt: toRfc3339(now) };
    const own = await retagSnapshot(base, { ...survey, store, point: this.point }, never);
    await own?.save();
    const longer = base.replay && { ...base.replay, bytes: part.logged?.bytes ?? 0 };
    return own && { ...base, snapshot: own.id, replay: longer, bytesUploaded: 0 };
  }

  /** Runs restic without the mover. */
  async restic(claim: string, ...args: readonly string[]): Promise<string> {
    const env = {
      PATH: await pathWithRestic(),
      RESTIC_REPOSITORY: join(this.#home, REPOSITORIES, claim),
      RESTIC_PASSWORD: PASSWORD,
      RESTIC_KEY_HINT: KEY_HINT,
    };
    return execFileSync('restic', ['--no-cache', ...args], { env, encoding: 'utf8' });
  }

  /** Restores a copy into a new volume, as the manual does it without Antipode. @returns its folder */
  async restoreWithRestic(copy: ResticCopy): Promise<string> {
    const volume = this.#site.volume();
    for (const id of snapshotsOf(copy)) await this.restic(copy.repository, 'restore', id, '--target', volume);
    return volume;
  }

  /** Refreshes the pre-filled volume. @returns its folder */
  async refresh(restic: ResticCopy): Promise<string> {
    const { root, repository } = restic;
    const { volume = this.#site.volume(), restic: held } = this.#filled.get(repository) ?? {};
    const kind = 'Restore';
    const operation = {
      kind,
      ...onlySnapshots(restic),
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
