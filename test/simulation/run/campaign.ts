/** Runs many sequences, tells open findings from new failures, and reports each new one in a form that can be repeated. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHECKS, type Violation } from '../invariants/checks.ts';
import { formatSequence } from '../sequence.ts';
import type { Job, Result, Run } from './job.ts';
import { shrink } from './shrink.ts';
import { explains, readStored, type Stored } from './stored.ts';

const RESULTS = 'test-results/simulation';

export function save(file: string, lines: readonly string[]): string {
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(join(RESULTS, file), `${lines.join('\n')}\n`);
  return join(RESULTS, file);
}

export interface CampaignOptions {
  /** How many failures are shrunk. Each takes about twenty runs. */
  readonly shrinks: number;
  readonly without?: string | undefined;
}

export class Campaign {
  readonly findings = readStored('findings');
  runs = 0;
  /** The runs in which each open finding occurred. */
  readonly seen = new Map<string, string[]>();
  readonly #failures: { readonly name: string; readonly result: Result; readonly violation: Violation }[] =
    [];
  #stale = 0;
  readonly #run: Run;
  readonly #options: CampaignOptions;

  constructor(run: Run, options: CampaignOptions) {
    this.#run = run;
    this.#options = options;
  }

  get failures(): number {
    return this.#failures.length + this.#stale;
  }

  async run(name: string, job: Job): Promise<Result> {
    const result = await this.#run(job);
    this.runs += 1;
    for (const violation of result.violations) {
      const finding = this.#findingOf(violation, result);
      if (finding === undefined) this.#fail(name, result, violation);
      else this.#meet(finding, name, result);
    }
    return result;
  }

  /** A stored sequence that no longer reaches one of its steps would pass without testing anything. */
  async runStored({ name, sequence }: Pick<Stored, 'name' | 'sequence'>): Promise<Result> {
    const result = await this.run(name, { input: sequence });
    const missed = result.sequence.steps.find(
      (step, index) => result.steps[index]?.outcome === (step.startsWith('at ') ? 'failed' : 'impossible'),
    );
    if (missed !== undefined)
      this.#failAsStale(`${name}: the step "${missed}" did not happen. Adapt its steps.`);
    return result;
  }

  async confirm(finding: Stored): Promise<void> {
    const { violations, sequence } = await this.runStored(finding);
    if (!violations.some((violation) => explains(finding, violation, sequence)))
      this.#failAsStale(
        `${finding.name}: this open finding did not occur. If it is fixed, move its file to regressions/.`,
      );
  }

  /** The steps of a run must repeat all of its writes, at the same times. */
  async repeat(name: string, first: Result): Promise<void> {
    const { digest } = await this.#run({ input: first.sequence });
    if (digest !== first.digest)
      this.#fail(name, first, {
        check: 'not-repeatable',
        message: `the digests are ${first.digest} and ${digest}`,
      });
  }

  async report(): Promise<void> {
    const shrunk = this.#failures.slice(0, this.#options.shrinks).map(async ({ name, result, violation }) => {
      const same = (other: Result): Violation | undefined =>
        other.violations.find(
          (one) => one.check === violation.check && this.#findingOf(one, other) === undefined,
        );
      const smallest = await shrink(result, (other) => same(other) !== undefined, this.#run);
      const steps = formatSequence(smallest.sequence).trimEnd().replaceAll(/^/gm, '    ');
      console.log(
        `\n${this.#describe(`${name}-shrunk`, smallest, same(smallest) ?? violation)}\n  Steps:\n${steps}`,
      );
    });
    await Promise.all(shrunk);

    if (this.seen.size > 0)
      console.log('Open findings (test/simulation/findings), and the runs that met them:');
    for (const [name, runs] of [...this.seen].toSorted(([, a], [, b]) => b.length - a.length))
      console.log(`  ${name}: ${runs.length}, such as ${runs.slice(0, 3).join(', ')}`);
  }

  #meet(finding: Stored, name: string, result: Result): void {
    const earlier = this.seen.get(finding.name) ?? [];
    this.seen.set(finding.name, [...earlier, name]);
    if (earlier.length === 0 && name !== finding.name)
      console.log(
        `${name} met the open finding ${finding.name}: ${save(`${finding.name}.log`, result.timeline)}`,
      );
  }

  #findingOf(violation: Violation, { sequence }: Result): Stored | undefined {
    return this.findings.find((finding) => explains(finding, violation, sequence));
  }

  #failAsStale(message: string): void {
    this.#stale += 1;
    console.log(`FAILED ${message}`);
  }

  #fail(name: string, result: Result, violation: Violation): void {
    this.#failures.push({ name, result, violation });
    console.log(this.#describe(name, result, violation));
  }

  #describe(name: string, { sequence, timeline }: Result, { check, message }: Violation): string {
    const { without } = this.#options;
    const stem = [without, name]
      .filter(Boolean)
      .join('-')
      .replaceAll(/[^\w-]+/g, '-');
    const file = save(`${stem}.steps`, [
      `# ${check}: ${message.split('\n')[0]}`,
      formatSequence(sequence).trimEnd(),
    ]);
    return [
      `FAILED ${name}: ${CHECKS[check]} (${check}): ${message}`,
      `  Timeline: ${save(`${stem}.log`, timeline)}`,
      `  Repeat:   make simulate STEPS=${file}${without === undefined ? '' : ` WITHOUT=${without}`}`,
    ].join('\n');
  }
}
