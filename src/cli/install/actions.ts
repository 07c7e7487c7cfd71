/** Shows a list of actions, asks, and performs that list. `install` and `uninstall` change nothing outside it. */
import { firstFew } from '../../domain/base/first-few.ts';
import { announcement, promptForName } from '../commands/confirm.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import type { Site, SiteOptions } from './sites.ts';
import { progress, type Run } from './wait.ts';

export interface Action {
  readonly site: Site;
  readonly text: string;
  /** Shown while it is performed. Default: the text. */
  readonly progress?: string;
  readonly details?: readonly string[];
  /** What the user agrees to besides the text, as JSON. Default: the details. */
  readonly basis?: unknown;
  /** Can be repeated. Undefined if the line only states what is kept. */
  readonly perform?: (() => Promise<void>) | undefined;
}

export interface ActionList {
  /** In the order in which they are performed. */
  readonly actions: readonly Action[];
  readonly warnings: readonly string[];
  /** Why the list must not be performed. */
  readonly refusal?: string | undefined;
  /** The result, once all actions are performed. */
  readonly outcome: () => Outcome;
}

const listText = ({ actions, warnings }: ActionList): string =>
  [
    ...[...Map.groupBy(actions, ({ site }) => `${site.context} (--${site.role}):`)].map(([title, there]) =>
      announcement(
        title,
        there.flatMap(({ text, details = [] }) => [text, ...details.map((detail) => `    ${detail}`)]),
      ),
    ),
    ...(warnings.length === 0 ? [] : [announcement('Warnings:', warnings)]),
  ].join('\n');

const effectsOf = ({ actions }: ActionList): ReadonlyMap<string, string> =>
  new Map(
    actions
      .filter(({ perform }) => perform !== undefined)
      .map(({ site, text, details, basis = details }) => [
        JSON.stringify([site.uid, text, basis]),
        `${text} in ${site.context}`,
      ]),
  );

/** The actions that only one of the lists has. */
function differences(shown: ActionList, current: ActionList): readonly string[] {
  const [before, after] = [effectsOf(shown), effectsOf(current)];
  const changed = [...before, ...after].filter(([key]) => before.has(key) !== after.has(key));
  return [...new Set(changed.map(([, text]) => text))];
}

/**
 * @param verb what the user types to agree
 * @param plan only reads, and runs again after the prompt, which may have waited for hours
 * @throws what the plan and the actions throw
 */
export async function confirmAndPerform(
  verb: string,
  plan: () => Promise<ActionList>,
  options: Pick<SiteOptions, 'yes' | 'dryRun'>,
  run: Run,
): Promise<Outcome> {
  const shown = await plan();
  run.stdout(listText(shown));
  if (shown.refusal !== undefined) return problem(shown.refusal);
  if (options.dryRun) return done('', ['this was a dry run, which only reads']);
  if (options.yes !== true && run.ask === undefined)
    return problem(`cannot prompt for confirmation without a terminal: pass --yes to ${verb}`);
  const declined = await promptForName(verb, 'continue', options, run);
  if (declined !== undefined) return declined;

  const current = options.yes ? shown : await plan();
  if (current.refusal !== undefined) return problem(current.refusal);
  const changed = differences(shown, current);
  if (changed.length > 0)
    return problem(
      `the plan has changed since it was shown (${firstFew(changed, 3, '; ')}). Nothing was changed: run this command again`,
    );
  for (const { site, text, perform, progress: step = `${site.context}: ${text}` } of current.actions) {
    if (perform === undefined) continue;
    progress(run, `${step}…`);
    await perform();
  }
  return current.outcome();
}
