/** Decides the Helm values of a release. Those of an installed release change only where an option names them. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { InvalidArgumentError } from 'commander';
import { YAMLException } from 'js-yaml';
import { arrayAt, at, type Fields, isFields, mergeFields, parseJson, textAt } from '../../api/fields.ts';
import { parseYaml } from '../../api/kubernetes-yaml.ts';
import type { KubeObject } from '../../api/object.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { InstallError } from './error.ts';
import type { InstalledRelease } from './releases.ts';

/** The argument of an option that may be limited to one cluster, as in `source:mover.bandwidth=20Mi`. */
export interface Scoped<Value> {
  readonly role: string | undefined;
  readonly value: Value;
}

export function scoped(text: string): Scoped<string> {
  const [, role, value = text] = /^(objective|source|recovery):(.*)$/s.exec(text) ?? [];
  return { role, value };
}

export const mergeValues = (...layers: readonly Fields[]): Fields => layers.reduce(mergeFields, {});

const nested = ([key = '', ...rest]: readonly string[], value: unknown): Fields => ({
  [key]: rest.length === 0 ? value : nested(rest, value),
});

/** @throws InvalidArgumentError */
export function parseSetting(text: string): Scoped<Fields> {
  const { role, value: setting } = scoped(text);
  const [, path, written = ''] = /^([\w./\\-]+)=(.*)$/s.exec(setting) ?? [];
  const value = /^(true|false|null|0|[1-9]\d*|[[{"].*)$/s.test(written) ? parseJson(written) : written;
  if (path === undefined || value === undefined || (value === written && /,[\w.]+=/.test(written)))
    throw new InvalidArgumentError(
      'Write one [objective:|source:|recovery:]KEY=VALUE for each --set, with lists and maps as JSON.',
    );
  const keys = path.split(/(?<!\\)\./).map((key) => key.replaceAll('\\.', '.'));
  return { role, value: nested(keys, value) };
}

/** The chart's own version is not pinned, so that the next upgrade changes the image. @throws InvalidArgumentError */
export function parseImage(text: string): Fields {
  const [, repository, tag = ANTIPODE_VERSION, digest = ''] =
    /^((?:[\w.-]+(?::\d+)?\/)?[a-z0-9][a-z0-9._/-]*)(?::(\w[\w.-]*))?(@sha256:[0-9a-f]{64})?$/.exec(text) ??
    [];
  if (repository === undefined)
    throw new InvalidArgumentError(
      'Write REPOSITORY or REPOSITORY:TAG, such as registry.example.com/antipode.',
    );
  return { image: { repository, tag: tag + digest === ANTIPODE_VERSION ? '' : tag + digest } };
}

/** `make release` writes these into the chart's defaults, so the next chart may not have them. */
const PACKAGED = [
  ['image', 'repository'],
  ['prometheusRule', 'runbooks'],
];

export const keptValues = ({ values, allValues }: Pick<InstalledRelease, 'values' | 'allValues'>): Fields =>
  mergeValues(
    ...PACKAGED.filter((path) => at(allValues, ...path)).map((path) => nested(path, at(allValues, ...path))),
    values,
  );

/** The repository in a rendered chart. In a checkout, that is a local name without a slash, which no cluster can pull. */
export const publishedRepository = (objects: readonly KubeObject[]): string | undefined =>
  objects
    .flatMap((one) => arrayAt(one, 'spec', 'template', 'spec', 'containers'))
    .flatMap((container) => /^[^@]*\/[^:@]+/.exec(textAt(container, 'image') ?? '')?.[0] ?? [])[0];

export const compareVersions = (version: string, other: string): number =>
  version.replace(/[-+].*/, '').localeCompare(other, 'en', { numeric: true });

/** @returns why the release must not be upgraded with these values, and the fix */
export function upgradeObstacle(
  { version, values }: Pick<InstalledRelease, 'version' | 'values'>,
  given: Fields,
): string | undefined {
  const order = compareVersions(version, ANTIPODE_VERSION);
  if (order > 0)
    return `has version ${version}, which is newer than this CLI (${ANTIPODE_VERSION}): use the matching CLI`;
  if (compareVersions(version, '0.5.0') < 0)
    return `has version ${version}, and an upgrade must start from 0.5.0 or later: run the CLI of 0.5.0 first`;
  const tag = textAt(values, 'image', 'tag');
  return order < 0 && tag && at(given, 'image', 'tag') === undefined
    ? `pins image.tag to ${tag}, so the new chart would run the old image: pass --image`
    : undefined;
}

/** The values of `after` that differ, as `key=value`. */
export const changedValues = (before: unknown, after: Fields): readonly string[] =>
  Object.entries(after).flatMap(([key, value]) => {
    const old = at(before, key);
    if (isFields(value)) return changedValues(old, value).map((text) => `${key}.${text}`);
    if (isDeepStrictEqual(old ?? '', value ?? '')) return [];
    return `${key}=${shown(key, value)}${old === undefined ? '' : ` (was ${shown(key, old)})`}`;
  });

/** Lists, such as extraEnv and notify, can hold credentials. So can a URL, which for a proxy needs no scheme. */
function shown(key: string, value: unknown): string {
  if (Array.isArray(value) && key !== 'administrators') return '[…]';
  if (isFields(value)) return '{…}';
  const login = /proxy/i.test(key) ? /^("(?:\w+:\/\/)?).*@/ : /(:\/\/)[^/]*@/g;
  return JSON.stringify(value).replace(login, '$1…@');
}

/**
 * Reads a values file as Helm does.
 * @throws InstallError
 */
export function parseValuesFile(file: string, text: string): Fields {
  try {
    const documents = parseYaml(text).map((document) => document ?? {});
    if (documents.every(isFields)) return mergeValues(...documents);
  } catch (error) {
    throw error instanceof YAMLException
      ? new InstallError(
          `--values ${file} is not valid YAML${error.mark ? ` (line ${error.mark.line + 1})` : ''}: ${error.reason}`,
        )
      : error;
  }
  throw new InstallError(`--values ${file} is not a map of chart values: write KEY: VALUE`);
}
