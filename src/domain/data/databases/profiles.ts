/** The database profiles of a scenario, and the commands that run their scripts. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DatabaseProfile, DatabasesSpec } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { type Millis, minutes, parseDuration } from '../../base/time.ts';
import type { PointDatabase } from '../../objects/point-format/point.ts';
import { BUILT_IN_PROFILES, RUN_SCRIPT } from './built-in.ts';

export const builtIn = (name: string) => BUILT_IN_PROFILES.find((profile) => profile.name === name);

export const profilesOf = (spec: DatabasesSpec | undefined): readonly DatabaseProfile[] =>
  withOwnProfiles(BUILT_IN_PROFILES, spec);

/** Additional profiles come first, because they replace the built-in ones for the same data. */
export function withOwnProfiles(
  defaults: readonly DatabaseProfile[],
  spec: DatabasesSpec | undefined,
): readonly DatabaseProfile[] {
  const own = spec?.profiles ?? [];
  return [
    ...own.filter(({ name }) => defaults.every((profile) => profile.name !== name)),
    ...defaults.map((profile) => ({ ...profile, ...own.find(({ name }) => name === profile.name) })),
  ];
}

/** Each problem names the field and the fix. */
export function profileProblems({ databases }: DRScenarioSpec['replication']): readonly string[] {
  const names = BUILT_IN_PROFILES.map(({ name }) => name).join(', ');
  const remedy = `set it, or use the name of a built-in profile (${names})`;
  return (databases?.profiles ?? [])
    .filter(({ name, match }) => match === undefined && builtIn(name) === undefined)
    .map(({ name }) => `spec.replication.databases.profiles[${name}].match is missing: ${remedy}`);
}

export const scriptTimeout = ({ timeout = '' }: DatabaseProfile): Millis =>
  parseDuration(timeout) ?? minutes(1);

/** Returns what a script has reported with `warn`. */
export const warningsIn = (lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => /^antipode-warning (.+)/.exec(line)?.[1] ?? []);

export type Script =
  | 'paths'
  | 'flush'
  | 'hold'
  | 'backup'
  | 'unlock'
  | 'health'
  | 'drain'
  | 'follow'
  | 'beforeStart'
  | 'afterStart'
  | 'fingerprint'
  | 'check';

export interface ScriptInput extends Pick<PointDatabase, 'mounts' | 'paths' | 'hasNoShell'> {
  readonly profile: DatabaseProfile;
  /**
   * Snapshot: every PVC gets an atomic snapshot. Files: they are read one by one. Test: in a DR test. When members
   * start, Copy: their files were copied from running servers. Stopped: the servers left them, perhaps as the only copy.
   * For `backup`, Log: keep the log until it is copied. Watch: fail if a kept log has a gap. Ordered: the PVCs get
   * snapshots, that of the last path last. Local: copy the PVC into one of its folders.
   */
  readonly mode: 'Snapshot' | 'Files' | 'Test' | 'Copy' | 'Stopped' | 'Log' | 'Watch' | 'Ordered' | 'Local';
  /**
   * A line `POD IP` for each running member in `afterStart`, each replica in `drain`, and the primary in `follow`. For
   * `beforeStart`: `POD ANSWER`.
   */
  readonly peers?: readonly string[];
  readonly pod?: string;
  /** For `beforeStart`: whether the cluster continues from this member. `ask` only reads the files. */
  readonly seed?: 'ask' | 'yes' | 'no' | 'unknown';
  /** For a local copy: how many MiB the PVC's files may have. */
  readonly maxCopy?: number;
}

/** Returns undefined if the profile has no such script. Paths are arguments, so the shell never interprets them. */
export function commandFor(
  script: Script,
  { profile, mounts, paths, mode, hasNoShell, peers = [], pod = '', seed, maxCopy }: ScriptInput,
): readonly string[] | undefined {
  if (hasNoShell === true)
    return script === 'fingerprint' || script === 'check' || script === 'health'
      ? profile.withoutShell?.[script]
      : undefined;
  const { setup = '', [script]: text = '' } = profile;
  if (text === '') return undefined;
  const source = script === 'beforeStart' ? text : `${setup}\n${text}`;
  const input = [mounts.join('\n'), paths.join('\n'), mode, peers.join('\n'), pod, seed ?? ''];
  return [
    'sh',
    '-c',
    RUN_SCRIPT,
    'antipode',
    source,
    ...input,
    ...(maxCopy === undefined ? [] : [`${maxCopy}`]),
  ];
}
