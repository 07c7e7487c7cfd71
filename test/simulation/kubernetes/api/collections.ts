/** Lists and watches: selection, pagination, resumption and bookmarks. */
import type { Scheduler, Timer } from '../../kernel/scheduler.ts';
import { at } from '../json.ts';
import { type ApiObject, keyOf, Refusal } from '../objects.ts';
import { meets, parseLabelSelector, parseSelector, selects } from '../selectors.ts';
import { badRequest, statusText } from './refusals.ts';
import type { ResourceType } from './resource-types.ts';
import { type Change, revisionOf, type Storage } from './storage.ts';

export interface WatchSink {
  /** Each line ends with a newline. */
  send(line: string): void;
  end(): void;
}

export interface Selection {
  readonly type: ResourceType;
  readonly namespace: string;
  readonly query: URLSearchParams;
  readonly isMetadataOnly: boolean;
}

interface Watch {
  see(change: Change): void;
  end(): void;
}

const BOOKMARK_INTERVAL_MILLIS = 60_000;
const LAST_BOOKMARK_LEAD_MILLIS = 2000;
const DEFAULT_TIMEOUT_SECONDS = 1800;
const PARTIAL = { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata' };

function filterOf({ type, namespace, query }: Selection): (object: ApiObject) => boolean {
  const labels = parseLabelSelector(query.get('labelSelector'));
  const fields = parseSelector(query.get('fieldSelector')).map((term) => ({
    term,
    path: term.key.split('.'),
  }));
  for (const { term } of fields)
    if (!['metadata.name', 'metadata.namespace', ...type.selectableFields].includes(term.key))
      throw badRequest(`field label not supported: ${term.key}`);
  return (object) =>
    (namespace === '' || object.metadata.namespace === namespace) &&
    selects(labels, object.metadata.labels) &&
    fields.every(({ term, path }) => meets(term, (at(object, ...path) ?? '') as string));
}

export class Collections {
  readonly #storage: Storage;
  readonly #scheduler: Scheduler;
  readonly #watches = new Map<string, Set<Watch>>();

  constructor(storage: Storage, scheduler: Scheduler) {
    this.#storage = storage;
    this.#scheduler = scheduler;
    storage.onChange((change) => {
      for (const watch of this.#watches.get(change.object.kind) ?? []) watch.see(change);
    });
  }

  text(object: ApiObject, { isMetadataOnly }: Selection): string {
    return isMetadataOnly
      ? JSON.stringify({ ...PARTIAL, metadata: object.metadata })
      : this.#storage.text(object);
  }

  /** Later pages show the revision of the first. */
  list(selection: Selection): string {
    const { type, namespace, query } = selection;
    const token = query.get('continue');
    const [revision, lastKey = ''] = token ? token.split('~') : [String(this.#storage.revision)];
    const candidates = token
      ? this.#storage.allAt(type.kind, Number(revision)).filter((object) => keyOf(object) > lastKey)
      : this.#storage.all(type.kind, namespace);
    const matching = candidates
      .filter(filterOf(selection))
      .toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
    const page = matching.slice(0, Number(query.get('limit')) || Infinity);
    const last = page.length < matching.length ? page.at(-1) : undefined;
    const isCounted = last !== undefined && !query.get('labelSelector') && !query.get('fieldSelector');
    const metadata = JSON.stringify({
      resourceVersion: revision,
      continue: last && `${revision}~${keyOf(last)}`,
      remainingItemCount: isCounted ? matching.length - page.length : undefined,
    });
    const { apiVersion, kind } = selection.isMetadataOnly ? PARTIAL : type;
    const items = page.map((object) => this.text(object, selection)).join(',');
    return `{"kind":"${kind}List","apiVersion":"${apiVersion}","metadata":${metadata},"items":[${items}]}`;
  }

  /** @returns a function that starts the watch, and returns a function that stops it */
  watch(selection: Selection): (sink: WatchSink) => () => void {
    const { type, namespace, query } = selection;
    const matches = filterOf(selection);
    const from = Number(query.get('resourceVersion'));
    return (sink) => {
      const send = (event: string, text: string): void => sink.send(`{"type":"${event}","object":${text}}\n`);
      const peers = this.#watches.get(type.kind) ?? new Set();
      const timer = this.#keepTime(
        query,
        () => watch.end(),
        () => {
          const { revision } = this.#storage;
          const metadata = { resourceVersion: String(revision) };
          if (revision >= from)
            send('BOOKMARK', JSON.stringify({ kind: type.kind, apiVersion: type.apiVersion, metadata }));
        },
      );
      const stop = (): void => {
        peers.delete(watch);
        timer.cancel();
      };
      const watch: Watch = {
        see: ({ old, object, isGone }) => {
          // After a restore of etcd, a client can be ahead of the server.
          if (revisionOf(object) <= from) return;
          const wasSelected = old !== undefined && matches(old);
          if (!isGone && matches(object))
            send(wasSelected ? 'MODIFIED' : 'ADDED', this.text(object, selection));
          else if (wasSelected) {
            const metadata = { ...old.metadata, resourceVersion: object.metadata.resourceVersion };
            send('DELETED', this.text({ ...old, metadata }, selection));
          }
        },
        end: () => {
          stop();
          sink.end();
        },
      };
      this.#watches.set(type.kind, peers.add(watch));
      try {
        if (from > 0) for (const change of this.#storage.changesSince(type.kind, from)) watch.see(change);
        else
          for (const object of this.#storage.all(type.kind, namespace))
            watch.see({ old: undefined, object, isGone: false });
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        send('ERROR', statusText(error));
        watch.end();
      }
      return stop;
    };
  }

  endWatches(): void {
    for (const watch of [...this.#watches.values()].flatMap((peers) => [...peers])) watch.end();
  }

  /** A bookmark is due every minute, and shortly before the timeout. */
  #keepTime(query: URLSearchParams, end: () => void, bookmark: () => void): Timer {
    const scheduler = this.#scheduler;
    const endsAt = scheduler.now + (Number(query.get('timeoutSeconds')) || DEFAULT_TIMEOUT_SECONDS) * 1000;
    const next = (): Timer => {
      const untilLast = endsAt - LAST_BOOKMARK_LEAD_MILLIS - scheduler.now;
      if (untilLast <= 0 || query.get('allowWatchBookmarks') !== 'true')
        return scheduler.after(endsAt - scheduler.now, end);
      return scheduler.after(Math.min(untilLast, BOOKMARK_INTERVAL_MILLIS), () => {
        timer = next();
        bookmark();
      });
    };
    let timer = next();
    return { cancel: () => timer.cancel() };
  }
}
