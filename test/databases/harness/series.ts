/** Successive captures of one operator without snapshots. Disposing of it ends that operator. */
import type { ResticCopy } from '../../../src/domain/objects/point-format/point.ts';
import type { KeptBackups } from '../../../src/replication/databases/online-backup.ts';
import { type Captured, capture } from './capture.ts';
import type { Container } from './container.ts';
import { LocalMover } from './mover.ts';

export interface SeriesPoint extends Captured {
  readonly name: string;
  /** The copy of the first PVC. */
  readonly restic: ResticCopy;
  /** For each PVC, whether its files outside the log were read. */
  readonly hasNewBase: readonly boolean[];
}

export class PointSeries {
  readonly mover: LocalMover;
  readonly #members: readonly Container[];
  readonly #operator = new AbortController();
  readonly #kept: KeptBackups = { process: this.#operator.signal, byMember: new Map() };
  #count = 0;

  constructor(members: readonly [Container, ...Container[]]) {
    this.#members = members;
    this.mover = new LocalMover(members[0].site);
  }

  /** @throws unless every copy is consistent */
  async capture(): Promise<SeriesPoint> {
    const [name, startedAt, running] = [`point-${++this.#count}`, Date.now(), new AbortController()];
    this.mover.point = name;
    const options = { mode: 'Files', mover: this.mover, kept: this.#kept, signal: running.signal } as const;
    const point = await capture(this.#members, options).finally(() => running.abort());
    const { problems, volumes } = point;
    const restic = volumes[0]?.restic;
    if (restic === undefined || volumes.some(({ consistency }) => consistency !== 'Application'))
      throw new Error(`${name} is not consistent: ${problems.join('; ')}`);
    const hasNewBase = volumes.map((one) => (one.restic?.replay?.since ?? startedAt) >= startedAt);
    return { ...point, name, restic, hasNewBase };
  }

  /** Prunes the repository of the first PVC. */
  async keepOnly({ name, restic: { repository } }: SeriesPoint): Promise<void> {
    const snapshots = (await this.mover.restic(repository, 'list', 'snapshots', '--quiet'))
      .trim()
      .split('\n');
    const operation = { kind: 'Forget', snapshots, keep: [name], owner: 'o', asOf: Date.now() };
    const result = await this.mover.run(operation, this.#members[0]?.site.volume() ?? '', repository);
    if (result.kind !== 'Pruned') throw new Error(JSON.stringify(result));
  }

  [Symbol.dispose](): void {
    this.#operator.abort();
  }
}
