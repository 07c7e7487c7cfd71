/** Stands for etcd and the watch cache: the current objects, and the recent changes of each kind. */
import { type ApiObject, keyOf, namespaceOf, type ObjectName, type ObjectOf } from '../objects.ts';
import { expired } from './refusals.ts';

export interface Change<Object = ApiObject> {
  /** Absent if the object was created. */
  readonly old: Object | undefined;
  readonly object: Object;
  readonly isGone: boolean;
}

export interface Backup {
  readonly revision: number;
  readonly objects: readonly ApiObject[];
}

interface Table {
  readonly namespaces: Map<string, Map<string, ApiObject>>;
  history: Change[];
  /** The oldest revision from which the history is complete. */
  oldest: number;
}

/** The smallest capacity of the real watch cache. */
const HISTORY_LENGTH = 100;

export const revisionOf = ({ metadata }: ApiObject): number => Number(metadata.resourceVersion);

/** They are still enforced, but not sent: parsing them is slow, and a client with all rights reads only a region's. */
function withoutStatusOwners(object: ApiObject): object {
  const managedFields = object.metadata.managedFields?.filter(({ subresource }) => subresource !== 'status');
  return { ...object, metadata: { ...object.metadata, managedFields } };
}

export class Storage {
  revision = 1;
  /** Unlike the revision, this never goes back. */
  writes = 0;
  readonly #tables = new Map<string, Table>();
  readonly #texts = new WeakMap<ApiObject, string>();
  readonly #listeners: ((change: Change) => void)[] = [];
  readonly #undelivered: Change[] = [];
  #compacted = 0;

  get<Kind extends string>(kind: Kind, namespace: string, name: string): ObjectOf<Kind> | undefined {
    return this.#tables.get(kind)?.namespaces.get(namespace)?.get(name) as ObjectOf<Kind> | undefined;
  }

  latest(object: ObjectName): ApiObject | undefined {
    return this.get(object.kind, namespaceOf(object), object.metadata.name);
  }

  all<Kind extends string>(kind: Kind, namespace?: string): ObjectOf<Kind>[] {
    const { namespaces } = this.#table(kind);
    const objects: ApiObject[] = [];
    for (const names of namespace ? [namespaces.get(namespace)] : namespaces.values())
      if (names !== undefined) objects.push(...names.values());
    return objects as ObjectOf<Kind>[];
  }

  everything(namespace?: string): ApiObject[] {
    return [...this.#tables.keys()].toSorted().flatMap((kind) => this.all(kind, namespace));
  }

  /** @throws Refusal if the changes are no longer known */
  changesSince(kind: string, revision: number): Change[] {
    const { history, oldest } = this.#table(kind);
    if (revision < oldest) throw expired(revision);
    return history.slice(history.findLastIndex(({ object }) => revisionOf(object) <= revision) + 1);
  }

  allAt(kind: string, revision: number): ApiObject[] {
    const objects = new Map(this.all(kind).map((object) => [keyOf(object), object]));
    for (const { old, object } of this.changesSince(kind, revision).toReversed())
      if (old === undefined) objects.delete(keyOf(object));
      else objects.set(keyOf(old), old);
    return [...objects.values()];
  }

  text(object: ApiObject): string {
    const known = this.#texts.get(object);
    if (known !== undefined) return known;
    const text = JSON.stringify(
      object.apiVersion.startsWith('antipode.dev/') && object.kind !== 'RegionHealth'
        ? withoutStatusOwners(object)
        : object,
    );
    this.#texts.set(object, text);
    return text;
  }

  onChange(listener: (change: Change) => void): void {
    this.#listeners.push(listener);
  }

  commit(next: ApiObject, isGone = false): ApiObject {
    const object = { ...next, metadata: { ...next.metadata, resourceVersion: String(++this.revision) } };
    const change = this.#store(object, isGone);
    const table = this.#table(object.kind);
    const dropped = table.history.push(change) > HISTORY_LENGTH ? table.history.shift() : undefined;
    if (dropped !== undefined) table.oldest = revisionOf(dropped.object);
    this.#deliver(change);
    return object;
  }

  compact(): void {
    this.#compacted = this.revision;
    for (const table of this.#tables.values()) [table.history, table.oldest] = [[], this.revision];
  }

  /** Listeners see each difference as a change. */
  restore({ objects, revision }: Backup): void {
    const uids = new Set(objects.map(({ metadata }) => metadata.uid));
    const removed = this.everything()
      .filter(({ metadata }) => !uids.has(metadata.uid))
      .map((object) => this.#store(object, true));
    const reverted = objects
      .filter((object) => this.latest(object) !== object)
      .map((object) => this.#store(object, false));
    this.revision = revision;
    this.compact();
    for (const change of [...removed, ...reverted]) this.#deliver(change);
  }

  #store(object: ApiObject, isGone: boolean): Change {
    const { namespaces } = this.#table(object.kind);
    const { name, namespace = '' } = object.metadata;
    const names = namespaces.get(namespace) ?? new Map<string, ApiObject>();
    const old = names.get(name);
    if (isGone) names.delete(name);
    else names.set(name, object);
    if (names.size === 0) namespaces.delete(namespace);
    else namespaces.set(namespace, names);
    this.writes += 1;
    return { old, object, isGone };
  }

  /** If a listener writes, the other listeners must still see the changes in order. */
  #deliver(change: Change): void {
    if (this.#undelivered.push(change) > 1) return;
    try {
      for (const next of this.#undelivered) for (const listener of this.#listeners) listener(next);
    } finally {
      this.#undelivered.length = 0;
    }
  }

  #table(kind: string): Table {
    const known = this.#tables.get(kind);
    if (known !== undefined) return known;
    const table: Table = { namespaces: new Map(), history: [], oldest: this.#compacted };
    this.#tables.set(kind, table);
    return table;
  }
}
