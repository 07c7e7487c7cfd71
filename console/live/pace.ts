/** Throttles rendering: shortly after a change, at most four times a second, and once a second to update ages. */

const DEBOUNCE = 30;
const MIN_RENDER_INTERVAL = 250;
const SECOND = 1000;

/** Uses timers, because a background tab gets no animation frames and its title must still show an outage. */
export function pace(draw: () => void, signal: AbortSignal): () => void {
  let pending: ReturnType<typeof setTimeout> | undefined;
  let last = Number.NEGATIVE_INFINITY;
  const drawNow = (): void => {
    clearTimeout(pending);
    pending = undefined;
    last = performance.now();
    draw();
  };
  const ticker = setInterval(drawNow, SECOND);
  signal.addEventListener('abort', () => {
    clearInterval(ticker);
    clearTimeout(pending);
  });
  return () => {
    pending ??= setTimeout(drawNow, Math.max(DEBOUNCE, last + MIN_RENDER_INTERVAL - performance.now()));
  };
}
