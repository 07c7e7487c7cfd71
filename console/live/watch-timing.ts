/**
 * Chooses the timing of watches. A browser allows six connections per server across all tabs, and each watch holds
 * one. So only the first tab watches continuously, and the other tabs open short watches at intervals.
 */

export interface WatchTiming {
  /** How long a watch may be idle before it is reopened, because its connection may be dead. */
  readonly silence: number;
  /** The pause between two watches. */
  readonly pause: number;
}

const FIRST_TAB: WatchTiming = { silence: 30_000, pause: 250 };
const OTHER_TABS: WatchTiming = { silence: 500, pause: 2500 };

/** @returns a getter for the current timing; when the first tab closes, another tab takes over */
export function watchTiming(): () => WatchTiming {
  // The Web Locks API is not available over plain HTTP.
  if (!('locks' in navigator)) return () => FIRST_TAB;
  let isFirst = false;
  void navigator.locks.request('antipode-console-watches', () => {
    isFirst = true;
    // Held until the page is closed.
    return new Promise(() => {});
  });
  return () => (isFirst ? FIRST_TAB : OTHER_TABS);
}
