/**
 * Reads configuration files and scripts of unknown formats line by line. They are often templates or fragments, which
 * a parser would reject. Pure.
 */
import { MAX_SCANNED_LENGTH } from './host-names.ts';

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
