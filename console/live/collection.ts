/** An in-memory cache of the objects of one kind. Each object is parsed once. */
import type { z } from 'zod';
import { parseResource } from '../../src/api/v1alpha1/parse.ts';
import type { Follower, Item } from './list-watch.ts';

interface Collection<One> extends Follower {
  readonly all: () => readonly One[];
  /** Adds an object that the page has created, unless the watch was faster. */
  readonly created: (item: Item) => void;
  /** Objects that this version cannot read, with the reason. */
  readonly unreadable: () => readonly string[];
  /** Whether the first list request has completed. */
  readonly isListed: () => boolean;
  readonly problem: () => string | undefined;
}

/** @param onChange called after each change */
export function collection<Spec, Status, One>(
  schemas: { readonly spec: z.ZodType<Spec>; readonly status: z.ZodType<Status> },
  convert: (item: Item, spec: Spec, status: Status) => One,
  onChange: () => void,
): Collection<One> {
  const entries = new Map<string, { one?: One; why?: string }>();
  let isListed = false;
  let problem: string | undefined;
  // Memoized, because they are read many times between changes.
  let all: readonly One[] | undefined;
  let unreadable: readonly string[] | undefined;
  const put = (item: Item): void => {
    const parsed = parseResource(item, schemas);
    if (parsed.kind === 'valid') entries.set(keyOf(item), { one: convert(item, parsed.spec, parsed.status) });
    else entries.set(keyOf(item), { why: `${item.kind} ${keyOf(item)}: ${parsed.message}` });
  };
  const changed = (): void => {
    all = undefined;
    unreadable = undefined;
    onChange();
  };
  return {
    all: () => (all ??= [...entries.values()].flatMap(({ one }) => (one === undefined ? [] : [one]))),
    unreadable: () => (unreadable ??= [...entries.values()].flatMap(({ why }) => why ?? [])),
    isListed: () => isListed,
    problem: () => problem,
    created(item) {
      if (!entries.has(keyOf(item))) put(item);
      changed();
    },
    replaced(items) {
      entries.clear();
      for (const item of items) put(item);
      isListed = true;
      changed();
    },
    changed(item, isGone) {
      if (isGone) entries.delete(keyOf(item));
      else put(item);
      changed();
    },
    interrupted(why) {
      if (why === problem) return;
      problem = why;
      onChange();
    },
  };
}

const keyOf = ({ metadata: { namespace, name } }: Item): string =>
  namespace === '' ? name : `${namespace}/${name}`;
