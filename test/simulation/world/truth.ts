/**
 * What the applications really had at each moment. It is read from the modelled clusters and disks, never from
 * Antipode's status. The state of an application has parts: its settings, each workload, and each volume's content.
 */
import { textAt } from '../../../src/api/fields.ts';
import type { Disk, Files } from '../data/disk.ts';
import { FOLDER } from '../data/files.ts';
import type { Scheduler } from '../kernel/scheduler.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Container } from '../kubernetes/program.ts';
import type { Application, Setup } from '../sequence.ts';
import {
  applicationNamed,
  BUSY_VOLUME,
  claimsOf,
  podsWantedBy,
  replicaVolume,
  runningWorkloads,
  workloadsOf,
} from './applications.ts';
import { describeFiles, documents, LEDGER, withRow } from './content.ts';

export const ABSENT = 'absent';
const WRITE_INTERVAL_MILLIS = 2000;

/** The value of each part. */
export type State = ReadonlyMap<string, string>;

interface Change {
  readonly at: number;
  readonly value: string;
}

const valuesBetween = (changes: readonly Change[], from: number, to: number): string[] =>
  changes
    .filter(({ at }, index) => at <= to && (changes[index + 1]?.at ?? Infinity) >= from)
    .map(({ value }) => value);

interface Destruction {
  /** As `namespace/name`. */
  readonly claim: string;
  /** The UIDs of the scenarios whose newest point had the documents. */
  readonly copiedBy: readonly string[];
}

export class Truth {
  /** When a user deleted the namespace, and whether anything has announced its return since. */
  readonly retired = new Map<
    Application,
    {
      readonly at: number;
      readonly region: ModelCluster;
      readonly wasProtected: boolean;
      isAnnounced: boolean;
    }
  >();
  readonly deployedAt = new Map<Application, number>();
  /** The applications from which a user has deleted files or objects. */
  readonly hasDeletions = new Set<string>();
  /** When a user last removed an application's database on an emptyDir. */
  readonly cacheRemovedAt = new Map<Application, number>();
  /** Volumes, as `shop/data`, that get their documents when they are first mounted. */
  readonly newVolumes = new Set<string>();
  /** The sets of documents that no user has given up, and whether the store has had them. */
  readonly wanted = new Map<string, { wasStored: boolean; destroyed?: Destruction }>();
  /** The last row that an application wrote to each volume, unless it has continued from there on another. */
  readonly lastRows = new Map<Disk, string>();
  /** The UIDs of the Pods that have started a database outside PVCs, which no user has given up. */
  readonly onlyCopies = new Set<string>();
  readonly #scheduler: Scheduler;
  readonly #changes = new Map<string, Map<string, Change[]>>();
  /** The PVCs that each volume has been, as `west/shop/data`. */
  readonly #claims = new Map<string, Change[]>();
  readonly #lastWritten = new WeakMap<Disk, Files>();
  readonly #received = new WeakMap<Disk, { readonly at: number; readonly files: Files }>();
  readonly #documentBytes: number | undefined;
  #row = 0;

  constructor(scheduler: Scheduler, { files }: Pick<Setup, 'files'>) {
    this.#documentBytes = { small: undefined, large: 12_000_000, many: FOLDER.bytes }[files];
    this.#scheduler = scheduler;
  }

  /** The applications' program. The copy in a DR test writes too, so it would spoil any volume that it shares. */
  run(region: ModelCluster, container: Container): void {
    const application = applicationNamed(container.namespace);
    const ordinal = Number(/-(\d)$/.exec(container.podName)?.[1] ?? 0);
    for (const [path, disk] of container.disks) {
      if (this.#lastWritten.get(disk) !== disk.files)
        this.#received.set(disk, { at: this.#scheduler.now, files: disk.files });
      this.#lastWritten.set(disk, disk.files);
      const volume = replicaVolume(`${application}${path}`, ordinal);
      if (!this.newVolumes.delete(volume)) continue;
      const set = `${volume}#${++this.#row}`;
      this.wanted.set(set, { wasStored: false });
      this.write(region, application, disk, documents(set, this.#scheduler.now, this.#documentBytes));
    }
    const busy = container.disks.get(`/${BUSY_VOLUME}`);
    if (busy === undefined) return;
    const work = (): void => {
      this.write(region, application, busy, busy.files);
      container.after(WRITE_INTERVAL_MILLIS, work);
    };
    work();
  }

  /** Replaces the files, and adds a row to the ledger. */
  write(region: ModelCluster, application: Application | undefined, disk: Disk, files: Files): void {
    const previous = disk.files.get(LEDGER)?.content;
    disk.files = withRow(files, ++this.#row, this.#scheduler.now);
    if (application !== undefined) {
      for (const [other, row] of this.lastRows) if (row === previous) this.lastRows.delete(other);
      this.lastRows.set(disk, `row ${this.#row}`);
    }
    this.#lastWritten.set(disk, disk.files);
    if (application !== undefined) this.observe(region, application);
  }

  observe(region: ModelCluster, application: Application): void {
    const parts = this.#partsOf(region, application);
    const state = stateOf(region, application, ({ files }) => files);
    for (const part of new Set([...parts.keys(), ...state.keys()])) {
      const changes = parts.get(part) ?? [{ at: 0, value: ABSENT }];
      const value = state.get(part) ?? ABSENT;
      parts.set(part, changes);
      // A volume that is being replaced has not lost its content.
      if (value !== UNBOUND && changes.at(-1)?.value !== value)
        changes.push({ at: this.#scheduler.now, value });
    }
    for (const [volume, value] of claimsOf(region, application)) {
      const changes = this.#claims.getOrInsert(`${region.name}/${application}/${volume}`, []);
      if (changes.at(-1)?.value !== value) changes.push({ at: this.#scheduler.now, value });
    }
  }

  /** The PVCs that a workload has mounted as this volume at `from` or later. */
  claimsSince(region: ModelCluster, application: Application, volume: string, from: number): string[] {
    return valuesBetween(this.#claims.get(`${region.name}/${application}/${volume}`) ?? [], from, Infinity);
  }

  /**
   * The state with which the application started in a region, before its own writes there.
   * A volume that it received before `since` has its current content.
   */
  received(region: ModelCluster, application: Application, since = 0): State {
    return stateOf(region, application, (disk) => {
      const received = this.#received.get(disk);
      return received !== undefined && received.at >= since ? received.files : disk.files;
    });
  }

  /** The changes in `source`, up to `until`, that `state` lacks. A value that a part never had lacks all of them. */
  missingFrom(state: State, source: ModelCluster, application: Application, until: number): Missing[] {
    return [...this.#partsOf(source, application)].flatMap(([part, all]) => {
      const value = state.get(part) ?? ABSENT;
      const changes = all.filter(({ at }) => at <= until);
      const index = all.findLastIndex((change) => change.value === value);
      const [first, last] = [changes[index < 0 ? 1 : index + 1], changes.at(-1)];
      // An object that was deleted in the source may stay in the target.
      if (first === undefined || last === undefined || last.value === ABSENT) return [];
      return { description: `${part} is "${value}" instead of "${last.value}"`, from: first.at, to: last.at };
    });
  }

  /** All values that the application's volumes had in a period. */
  contents(region: ModelCluster, application: Application, from: number, to: number): string[] {
    return [...this.#partsOf(region, application).values()].flatMap((changes) =>
      valuesBetween(changes, from, to),
    );
  }

  #partsOf(region: ModelCluster, application: Application): Map<string, Change[]> {
    const key = `${region.name}/${application}`;
    const parts = this.#changes.get(key) ?? new Map<string, Change[]>();
    this.#changes.set(key, parts);
    return parts;
  }
}

/** Changes to one part, from the first to the last. */
export interface Missing {
  readonly description: string;
  readonly from: number;
  readonly to: number;
}

const UNBOUND = 'without a volume';

function stateOf(region: ModelCluster, application: Application, read: (disk: Disk) => Files): State {
  const state = new Map<string, string>();
  const version = textAt(region.api.get('ConfigMap', application, 'settings'), 'data', 'VERSION');
  if (version !== undefined) state.set('settings', `version ${version}`);
  for (const { metadata } of workloadsOf(region, application))
    state.set(`workload ${metadata.name}`, 'present');
  for (const [volume, claim] of claimsOf(region, application)) {
    const disk = region.diskOf(application, claim);
    state.set(`volume ${volume}`, disk === undefined ? UNBOUND : describeFiles(read(disk)));
  }
  return state;
}

/** It has workloads there, and each has its running Pods. */
export function runsWhole(region: ModelCluster, application: Application): boolean {
  const running = runningWorkloads(region, application);
  return (
    running.includes('web') &&
    workloadsOf(region, application).every(
      (workload) =>
        running.filter((name) => name === workload.metadata.name).length >= podsWantedBy(workload),
    )
  );
}
