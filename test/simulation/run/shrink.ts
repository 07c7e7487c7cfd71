/** Reduces a failing sequence to the steps and settings that its violation needs. */
import { DEFAULT_SETUP, type Sequence, type Setup } from '../sequence.ts';
import type { Result, Run } from './job.ts';

function simplerSetups(setup: Setup): ((current: Setup) => Setup)[] {
  const keys = (Object.keys(setup) as (keyof Setup)[]).filter(
    (key) => key !== 'applications' && key !== 'timing',
  );
  return [
    ...setup.applications.map((name) => (current: Setup) => ({
      ...current,
      applications: current.applications.filter((other) => other !== name),
    })),
    ...keys
      .filter((key) => setup[key] !== DEFAULT_SETUP[key])
      .map((key) => (current: Setup) => ({ ...current, [key]: DEFAULT_SETUP[key] })),
  ];
}

/** Removes blocks of steps, halving their size, as delta debugging does. */
export async function shrink(
  failure: Result,
  stillFails: (result: Result) => boolean,
  run: Run,
): Promise<Result> {
  let best = failure;
  const attempt = async (input: Sequence): Promise<void> => {
    const result = await run({ input });
    if (!stillFails(result)) return;
    // A step that was not possible did nothing, and took no time.
    const wasPossible = (_step: unknown, index: number): boolean =>
      result.steps[index]?.outcome !== 'impossible';
    const steps = result.sequence.steps.filter(wasPossible);
    best = { ...result, sequence: { ...result.sequence, steps }, steps: result.steps.filter(wasPossible) };
  };
  for (const simplify of simplerSetups(failure.sequence.setup)) {
    const setup = simplify(best.sequence.setup);
    if (setup.applications.length > 0) await attempt({ ...best.sequence, setup });
  }
  for (const size of [4, 2, 1])
    for (let index = Math.floor((best.sequence.steps.length - 1) / size) * size; index >= 0; index -= size)
      if (index < best.sequence.steps.length)
        await attempt({ ...best.sequence, steps: best.sequence.steps.toSpliced(index, size) });
  return best;
}
