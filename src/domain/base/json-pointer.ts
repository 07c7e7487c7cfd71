/** Parses, formats and resolves JSON pointers (RFC 6901). Pure. */
import { Pointer as JsonPointer } from 'rfc6902/pointer.js';

/** The unescaped tokens of a JSON pointer: `/a~1b/0` is `['a/b', '0']`. */
export type Pointer = readonly string[];

/** @returns undefined if the text is not a valid pointer, or points at the whole document */
export const parsePointer = (text: string): Pointer | undefined =>
  text.startsWith('/') && !/~(?![01])/.test(text) ? JsonPointer.fromJSON(text).tokens.slice(1) : undefined;

export const formatPointer = (path: Pointer): string => new JsonPointer(['', ...path]).toString();

/** @returns undefined if the document has no value of its own at `path` */
export const valueAt = (document: unknown, path: Pointer): unknown =>
  new JsonPointer(['', ...path]).get(document);
