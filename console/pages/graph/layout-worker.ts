/** Lays out a graph in a web worker, so the page stays responsive. hack/bundle.ts bundles it separately. */
import { draw } from './layout.ts';
import { sketchOf, type ToDraw } from './sketch.ts';

addEventListener('message', ({ data }: MessageEvent<ToDraw>) => postMessage(draw(sketchOf(data))));
