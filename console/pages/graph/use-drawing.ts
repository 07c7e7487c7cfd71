/** Runs the graph layout in a web worker, which is loaded when the first diagram is shown. */
import { useEffect, useState } from 'preact/hooks';
import type { Drawing } from './drawing.ts';
import type { ToDraw } from './sketch.ts';

declare global {
  interface Window {
    /** Not available in all browsers, and missing from TypeScript's DOM types. */
    readonly trustedTypes?: {
      createPolicy: (
        name: string,
        rules: { readonly createScriptURL: (url: string) => string },
      ) => { createScriptURL: (url: string) => string };
    };
  }
}

const SCRIPT = 'graph-layout.js';
/** Under a Trusted Types policy, this is the only script URL that the page may start. */
const trustedScriptUrl = window.trustedTypes
  ?.createPolicy('antipode-graph', { createScriptURL: () => SCRIPT })
  .createScriptURL(SCRIPT);

/** @returns the previous drawing while a new one is computed, or `failed` if the worker fails */
export function useDrawing({ record, open }: ToDraw): Drawing | 'failed' | undefined {
  const [drawing, setDrawing] = useState<Drawing | 'failed'>();
  useEffect(() => {
    const worker = new Worker(trustedScriptUrl ?? SCRIPT, { type: 'module' });
    worker.addEventListener('message', ({ data }: MessageEvent<Drawing>) => setDrawing(data));
    worker.addEventListener('error', () => setDrawing('failed'));
    const { units, edges, longestPath } = record;
    const toDraw: ToDraw = { record: { units, edges, longestPath }, open };
    worker.postMessage(toDraw, []);
    return () => worker.terminate();
  }, [record, open]);
  return drawing;
}
