/** Reads plain-text settings as name-value pairs: those of containers, configuration files and custom resources. */
import { arrayAt, at, isFields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Path, pathText } from '../../objects/field-path.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import { containersOf, type PodTemplate } from '../../objects/pod-template.ts';
import { isHostSetting, isNonConnecting, MAX_SCANNED_LENGTH } from './host-names.ts';

export interface Setting {
  /** For example `DB_HOST` or `db-host`. Empty for a command line argument that is not the value of an option. */
  readonly name: string;
  readonly value: string;
  /** Path of the value. */
  readonly field: string;
}

type Reader = (object: KubeObject, template: PodTemplate) => readonly Setting[];

/** Caches the result per template, because several rules read it in every round of dependency discovery. */
function cachedPerTemplate(read: Reader): Reader {
  const cache = new WeakMap<PodTemplate, readonly Setting[]>();
  return (object, template) => cache.getOrInsertComputed(template, () => read(object, template));
}

export const environmentOf: Reader = cachedPerTemplate((object, template) =>
  containersOf(template).flatMap(({ container, path }) => {
    const expand = expanderOf(container, object);
    return arrayAt(container, 'env').map((variable, index) => ({
      name: textAt(variable, 'name') ?? '',
      value: expand(textAt(variable, 'value') ?? ''),
      field: `${path}.env[${index}].value`,
    }));
  }),
);

export const commandsOf: Reader = cachedPerTemplate((object, template) =>
  containersOf(template).flatMap(({ container, path }) => {
    const expand = expanderOf(container, object);
    return ['command', 'args'].flatMap((list) => {
      const words = arrayAt(container, list).map((word) => (typeof word === 'string' ? expand(word) : ''));
      return words.map((word, index) => ({
        ...optionOf(word, words[index - 1] ?? ''),
        field: `${path}.${list}[${index}]`,
      }));
    });
  }),
);

/** Parses `--db-host=db` and `--db-host db` into a name and a value, like an environment variable. */
function optionOf(word: string, previous: string): Pick<Setting, 'name' | 'value'> {
  const [, flag, value] = /^--?([-\w.]+)=(.*)$/s.exec(word) ?? [];
  if (flag !== undefined && value !== undefined) return { name: flag, value };
  // The word after `-c` is a script, not the value of an option.
  const isValue = previous.startsWith('-') && !/\s/.test(word);
  return { name: isValue ? previous.replace(/^-+/, '') : '', value: word };
}

/** Expands `$(NAME)` from the container's environment, if the variable is a literal value or the pod's namespace. */
function expanderOf(container: unknown, { metadata }: KubeObject): (text: string) => string {
  return (text) => {
    if (!text.includes('$(')) return text;
    return text.replaceAll(/\$\(([\w.-]+)\)/g, (whole, name: string) => {
      const variable = arrayAt(container, 'env').find((candidate) => at(candidate, 'name') === name);
      const isNamespace = at(variable, 'valueFrom', 'fieldRef', 'fieldPath') === 'metadata.namespace';
      return (isNamespace ? metadata.namespace : textAt(variable, 'value')) ?? whole;
    });
  };
}

// Reads configuration files and scripts of unknown formats line by line. They are often templates or fragments, which
// a parser would reject.

const PROSE_OR_DATA = /\.(md|rst|adoc|csv|tsv)$|^(readme|licen[cs]e|notice)(\.txt)?$/i;
/** An unclosed comment runs to the end, which keeps matching linear. */
const BLOCK_COMMENT = /^[ \t]*\/\*(?=[\s*!])[^]*?(?:\*\/|(?![^]))|<!--[^]*?(?:-->|(?![^]))/gm;
const LINE_COMMENT = /^[ \t]*(?:#|\/\/|;).*|[ \t](?:#|\/\/)[ \t].*/gm;
/** In other files, two dashes start an option. */
const DASH_COMMENT = /(?:^|[ \t])--.*/gm;

/** Returns the part of a file or value that a program acts on, without comments and documentation. */
export function activeText(name: string, value: string): string {
  if (PROSE_OR_DATA.test(name)) return '';
  const text = value.slice(0, MAX_SCANNED_LENGTH).replaceAll(BLOCK_COMMENT, '').replaceAll(LINE_COMMENT, '');
  return /\.(sql|cql|lua)$/i.test(name) ? text.replaceAll(DASH_COMMENT, '') : text;
}

export interface FileSetting {
  /** Empty for a line without a key. */
  readonly name: string;
  /** The enclosing key or section. At the top level, the name of the file. */
  readonly section: string;
  readonly value: string;
}

const SECTION = /^\[+([\w. -]{1,128})\]+$/;
/** `key: value`, `"key":value`, `export KEY=value`, `'key' => value` or `key value`, but not `host:port` or a URL. */
const KEY = /^(?:export )?["'$]?([a-z_][\w.-]{0,127})(?:["'] ?:|:(?=\s|$)|["']?\s{0,32}=>?|\s)/i;

/** Splits a file into settings. An item of a list is named after the list. */
export function settingsOfFile(file: string, text: string): readonly FileSetting[] {
  const parents: { readonly indent: number; readonly name: string }[] = [];
  // In a program, `settings.host` without quotes is an expression.
  const isCode = /\.(py|js|rb|lua)$/.test(file);
  let top = file;
  // JSON can have many keys on one line.
  return text.split(/\n|[{,] ?(?="[\w.-]{1,128}" ?:)/).flatMap((line) => {
    const indent = line.search(/[^\s-]/);
    if (indent < 0) return [];
    const content = line.slice(indent).trimEnd();
    top = SECTION.exec(content)?.[1] ?? top;
    while ((parents.at(-1)?.indent ?? -1) >= indent) parents.pop();
    const [prefix = '', name] = KEY.exec(content) ?? [];
    const value = content.slice(prefix.length).trim();
    const parent = parents.at(-1)?.name;
    if (name === undefined) return { name: parent ?? '', section: parents.at(-2)?.name ?? top, value };
    if (/^[[{]?$/.test(value)) parents.push({ indent, name });
    return isCode && !/["'`]/.test(value) ? [] : { name, section: parent ?? top, value };
  });
}

const MAX_DEPTH = 12;

/**
 * Reads the addresses that a controller connects to for an object, such as the server of a KEDA trigger or a
 * SecretStore, or the authentication URL of an Ingress. Only the field's name identifies them, so any kind works.
 */
export function addressSettingsOf(object: KubeObject): readonly Setting[] {
  if (isCustomResource(object)) return addressesIn(object['spec'], '', ['spec']);
  return object.kind === 'Ingress'
    ? addressesIn(object.metadata.annotations, '', ['metadata', 'annotations'])
    : [];
}

function addressesIn(value: unknown, name: string, path: Path): readonly Setting[] {
  if (typeof value === 'string')
    return isHostSetting(name) && !isNonConnecting(name) ? [{ name, value, field: pathText(path) }] : [];
  if (path.length > MAX_DEPTH) return [];
  if (Array.isArray(value)) return value.flatMap((item, index) => addressesIn(item, name, [...path, index]));
  return Object.entries(isFields(value) ? value : {}).flatMap(([key, inner]) =>
    addressesIn(inner, key === 'value' ? (textAt(value, 'name') ?? key) : key, [...path, key]),
  );
}
