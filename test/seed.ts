/** Property tests try the same cases in every run, so that a failure can be repeated; `SEED=7 make test-unit` tries others. */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['SEED'] ?? 1) });
