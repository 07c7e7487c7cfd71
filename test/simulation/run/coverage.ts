/** Counts what the runs really did, so that refusals do not pass for coverage. Pure. */
import { CHECKS, type Check } from '../invariants/checks.ts';
import type { Result } from './job.ts';

export class Coverage {
  readonly #actions: Map<string, { tried: number; succeeded: number; readonly met: Set<string> }>;
  readonly #judged = new Map<string, number>();

  constructor(actions: readonly string[]) {
    this.#actions = new Map(
      actions.toSorted().map((name) => [name, { tried: 0, succeeded: 0, met: new Set() }]),
    );
  }

  add({ sequence, steps, judged }: Pick<Result, 'sequence' | 'steps' | 'judged'>): void {
    const names = sequence.steps.map((step) => step.split(' ')[0] ?? '');
    const succeeded = names.filter((_name, index) => steps[index]?.outcome === 'succeeded');
    for (const [name, counts] of this.#actions) {
      counts.tried += names.filter((one) => one === name).length;
      counts.succeeded += succeeded.filter((one) => one === name).length;
      if (succeeded.includes(name)) for (const other of succeeded) counts.met.add(other);
    }
    for (const check of Object.keys(judged)) this.#judged.set(check, (this.#judged.get(check) ?? 0) + 1);
  }

  /** Two actions have met if both succeeded in one run. */
  unmetPairs(): string[] {
    return [...this.#actions].flatMap(([name, { met }]) =>
      [...this.#actions.keys()]
        .filter((other) => other > name && !met.has(other))
        .map((other) => `${name} ${other}`),
    );
  }

  describe(): string {
    const { size } = this.#actions;
    const checks = (Object.keys(CHECKS) as Check[]).filter((check) => !CHECKS[check].endsWith('sound'));
    return [
      'Actions (succeeded/tried):',
      ...columns([...this.#actions].map(([name, { tried, succeeded }]) => `${name} ${succeeded}/${tried}`)),
      'Runs in which each check had something to judge:',
      ...columns(checks.map((check) => `${check} ${this.#judged.get(check) ?? 0}`)),
      `${this.unmetPairs().length} of ${(size * (size - 1)) / 2} pairs of actions never succeeded in one run.`,
    ].join('\n');
  }
}

function columns(cells: readonly string[]): string[] {
  const rows = Math.ceil(cells.length / 3);
  return Array.from({ length: rows }, (_, row) =>
    `  ${[0, 1, 2].map((column) => (cells[column * rows + row] ?? '').padEnd(36)).join('')}`.trimEnd(),
  );
}
