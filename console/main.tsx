/** The console's entry point in the browser: connects to the server and renders the application. */
import { render } from 'preact';
import { App } from './app.tsx';
import { LiveContext } from './live/use-live.ts';
import { watchTiming } from './live/watch-timing.ts';
import { live } from './live/world.ts';

// The console runs until its tab is closed, so nothing aborts a sleep.
const lifetime = new AbortController();
const deps = {
  // With caching enabled, a browser holds a watch until an identical watch in another tab has ended.
  fetch: (path: string, init?: RequestInit) => fetch(path, { ...init, cache: 'no-store' }),
  sleep: (millis: number) => new Promise<void>((resolve) => setTimeout(resolve, millis)),
  watchTiming: watchTiming(),
  tick: () => performance.now(),
};
const root = document.getElementById('app');
if (root !== null)
  render(
    <LiveContext.Provider value={live(deps, lifetime.signal)}>
      <App />
    </LiveContext.Provider>,
    root,
  );
