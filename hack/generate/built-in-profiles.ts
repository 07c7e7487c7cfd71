/** Embeds the files of `profiles/` in a module, because the operator and the CLI are each shipped as one file. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { databaseProfile } from '../../src/api/v1alpha1/dr-scenario-databases.ts';

/** @throws if a profile is invalid */
export function builtInProfilesModule(folder: string): string {
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  // A command is part of the URL of an exec request, which proxies limit in length.
  const profiles = readdirSync(folder)
    .filter((name) => name.endsWith('.yaml'))
    .toSorted()
    .map((name) => databaseProfile.strict().parse(load(read(name).replaceAll(/^ *#.*\n/gm, ''))));
  const script = (name: string): string => JSON.stringify(read(name).replaceAll(/^ *(#.*\n|\n)?/gm, ''));
  const manualSteps = profiles.flatMap(({ name, manualStep }) => (manualStep ? { name, manualStep } : []));
  return `// Generated from profiles/ by \`make crds\`. Do not edit.
// biome-ignore-all format: generated
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';

export const DETECT_SCRIPT = ${script('detect.sh')};
export const HOLD_SCRIPT = ${script('hold.sh')};
export const RUN_SCRIPT = ${script('run.sh')};
/** Separate from the profiles, so that the console does not bundle their scripts. */
export const BUILT_IN_MANUAL_STEPS: readonly DatabaseProfile[] = ${JSON.stringify(manualSteps)};
export const BUILT_IN_PROFILES: readonly DatabaseProfile[] = ${JSON.stringify(profiles, undefined, 2)};
`;
}
