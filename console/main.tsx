/** The console's entry point in the browser: connects to the server and renders the application. */
import { render } from 'preact';
import { App } from './app.tsx';
import { LiveContext } from './live/use-live.ts';
import { watchTiming } from './live/watch-timing.ts';
import { live } from './live/world.ts';

const sleep = (millis: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, millis);
    signal.addEventListener('abort', () => {
      clearTimeout(timer);
      resolve();
    });
  });

const lifetime = new AbortController();
const deps = {
  // With caching enabled, a browser holds a watch until an identical watch in another tab has ended.
  fetch: (path: string, init?: RequestInit) => fetch(path, { ...init, cache: 'no-store' }),
  sleep,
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
