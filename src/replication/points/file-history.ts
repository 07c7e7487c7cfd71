/** The surviving versions of a bucket's files. Versions are told apart by their content, never by their times. */
import type { Version, Versions } from '../../system/store/store.ts';

/** Every method that reads a version throws StoreError. */
export class FileHistory {
  /** Without delete markers. The current version comes first. */
  readonly #byKey: ReadonlyMap<string, readonly Version[]>;
  readonly read: (version: Version) => Promise<Uint8Array>;

  constructor(listed: readonly Version[], versions: Versions, signal: AbortSignal) {
    const files = listed.filter(({ isDeleteMarker }) => !isDeleteMarker);
    this.#byKey = Map.groupBy(
      files.toSorted((a, b) => Number(b.isLatest) - Number(a.isLatest)),
      ({ key }) => key,
    );
    this.read = (version) => versions.get(version, signal);
  }

  keys(prefix = ''): readonly string[] {
    return [...this.#byKey.keys()].filter((key) => key.startsWith(prefix));
  }

  newest(key: string): Version | undefined {
    return this.#byKey.get(key)?.[0];
  }

  isVisible(key: string): boolean {
    return this.newest(key)?.isLatest === true;
  }

  /** The newest version for which `parse` returns a value. */
  async find<Value>(
    key: string,
    parse: (body: Uint8Array) => Value | undefined | Promise<Value | undefined>,
  ): Promise<{ readonly version: Version; readonly value: Value } | undefined> {
    for (const version of this.#byKey.get(key) ?? []) {
      const value = await parse(await this.read(version));
      if (value !== undefined) return { version, value };
    }
    return undefined;
  }

  /** The newest good version, or else the newest. A file is downloaded only if there is a choice. */
  async best(
    key: string,
    isGood: (body: Uint8Array) => boolean | Promise<boolean>,
  ): Promise<Version | undefined> {
    const hasChoice = (this.#byKey.get(key)?.length ?? 0) > 1;
    const found = hasChoice
      ? await this.find(key, async (body) => (await isGood(body)) || undefined)
      : undefined;
    return found?.version ?? this.newest(key);
  }
}
