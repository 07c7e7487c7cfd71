/** Translates Velero's Schedules into a policy's namespaces, tiers and retention. Pure. */
import { at, type Fields, fieldsAt, textAt, textsAt } from '../../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import { DAY, formatDuration, millis, minutes, parseDuration } from '../../../base/time.ts';
import { covers } from '../../../records/access/grant.ts';
import { longestInterval } from './cron.ts';

/** `template` is the spec of its Backups. */
export type Schedule = { readonly interval: number; readonly template: Fields };

/** A policy has at most 16 tiers, and one is for all other namespaces. */
const MAX_NAMED_TIERS = 15;

const UNTRANSLATED: readonly (readonly [field: RegExp, instead: string])[] = [
  [/Cluster/, 'the policy copies what the applications need, and its objects.include'],
  [/^excluded.*Resources$/, 'these kinds are copied. To skip them, list them in resources.excludeKinds'],
  [
    /^included.*Resources$|Selectors?$/,
    'the policy protects whole namespaces. For a part, write a DRScenario',
  ],
  [/^snapshotVolumes$/, 'every PVC is copied. To skip one, list it in volumes.claims'],
  [
    /^resourcePolicy$/,
    'it is not translated. List the namespaces that it selects by label in namespaces.include, and the PVCs that it skips in volumes.claims',
  ],
  [/^orderedResources$/, 'objects are captured in any order, and restored in dependency order'],
];

const includedBy = (filter: unknown): readonly string[] =>
  textsAt(filter, 'includedNamespaces').length > 0 ? textsAt(filter, 'includedNamespaces') : ['*'];

/** @param filter the spec of a Backup or of one of its hooks */
export const selectsNamespace = (filter: unknown, name: string): boolean =>
  covers(includedBy(filter), name) && !covers(textsAt(filter, 'excludedNamespaces'), name);

/** @returns the Schedules that create backups, and how a policy differs from each */
export function readSchedules(objects: readonly KubeObject[]) {
  const [schedules, differences]: [Schedule[], string[]] = [[], []];
  for (const object of objects.filter((one) => objectKey(one).startsWith('Schedule.velero.io/'))) {
    const report = (text: string) => differences.push(`${objectKey(object)}: ${text}`);
    const template = fieldsAt(object, 'spec', 'template') ?? {};
    const interval = longestInterval(textAt(object, 'spec', 'schedule') ?? '');
    if (interval === undefined) report('ignored, because its spec.schedule cannot be read');
    else if (at(object, 'spec', 'paused') === true) report('ignored, because it is paused');
    else {
      schedules.push({ interval, template });
      for (const [field, value] of Object.entries(template)) {
        const [, instead] = UNTRANSLATED.find(([pattern]) => pattern.test(field)) ?? [];
        const setting = JSON.stringify(value);
        if (instead && !/^(null|true|\[\]|\{\}|\["\*"\])$/.test(setting))
          report(`${field} ${setting}: ${instead}`);
      }
    }
  }
  return { schedules, differences };
}

/** Names only the namespaces of applications, because naming a system namespace or an add-on would copy it. */
export function selectionOf(schedules: readonly Schedule[], applications: readonly string[]) {
  const shortest = (some: readonly Schedule[]) => Math.min(...some.map(({ interval }) => interval));
  const byRpo = applications
    .map((name) => ({ name, rpo: shortest(schedules.filter((one) => selectsNamespace(one.template, name))) }))
    .filter(({ rpo }) => Number.isFinite(rpo))
    .toSorted((a, b) => a.rpo - b.rpo);
  const selected = byRpo.map(({ name }) => name);
  const patterns = [...new Set(schedules.flatMap(({ template }) => includedBy(template)))];
  const wildcards = patterns.filter((one) => /^[-a-z0-9*]+$/.test(one) && one.includes('*'));
  const unselected = applications.filter((name) => !selected.includes(name));
  // If the tiers run out, the remaining namespaces get a shorter RPO than they had, never a longer one.
  const commonRpo = (byRpo[MAX_NAMED_TIERS] ?? byRpo.at(-1))?.rpo ?? shortest(schedules);
  const objectives = (rpo: number) => ({ rpo: formatDuration(millis(Math.max(rpo, minutes(1)))), rto: '4h' });
  const named = byRpo
    .filter(({ rpo }) => rpo < commonRpo)
    .map(({ name, rpo }) => ({
      name: name === 'standard' ? 'standard-namespace' : name,
      matchLabels: { 'kubernetes.io/metadata.name': name },
      objectives: objectives(rpo),
    }));
  const cause = schedules.some(({ template }) => template['resourcePolicy'])
    ? 'no Schedule names it, but a resource policy may select it by label'
    : 'no Schedule includes it';
  return {
    selected,
    ignore: unselected.filter((name) => covers(wildcards, name)),
    settings: {
      include: [...wildcards, ...selected.filter((name) => !covers(wildcards, name))],
      tiers: [...named, { name: 'standard', objectives: objectives(commonRpo) }],
      retention: retentionOf(schedules),
    },
    differences: [
      ...unselected
        .filter((name) => !covers(wildcards, name))
        .map((name) => `${name}: ${cause}. To protect it, add it to namespaces.include`),
      ...patterns
        .filter((one) => !wildcards.includes(one) && !selected.includes(one))
        .map((name) => `${name}: a Schedule includes it, but it is not the namespace of an application`),
    ],
  };
}

/** All scenarios share it, so the longest `ttl` applies. A scenario lists 100 points, so a long history is thinned. */
function retentionOf(schedules: readonly Schedule[]) {
  const ttls = schedules.map(({ template }) => parseDuration(textAt(template, 'ttl')) || 30 * DAY);
  const age = millis(Math.max(DAY, ...ttls, ...schedules.map(({ interval }) => interval)));
  const [maxAge, days] = [formatDuration(age), Math.ceil(age / DAY)];
  if (days <= 60) return { maxAge, daily: days };
  if (days <= 40 * 7) return { maxAge, daily: 30, weekly: Math.ceil(days / 7) };
  return { maxAge, daily: 7, monthly: Math.min(64, Math.ceil(days / 30)) };
}
