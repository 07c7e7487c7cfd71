/** Searches units by any part of their object names, with the words in any order. Pure. */
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';

/** @returns a function that gives the IDs of the units matching all words, or undefined for an empty search */
export function unitFinder({ units }: GraphRecord): (text: string) => ReadonlySet<string> | undefined {
  const texts = units.map(({ id, objects }) => ({ id, text: [id, ...objects].join('\n').toLowerCase() }));
  return (search) => {
    const words = search.toLowerCase().split(/\s+/).filter(Boolean);
    if (words.length === 0) return undefined;
    return new Set(
      texts.filter(({ text }) => words.every((word) => text.includes(word))).map(({ id }) => id),
    );
  };
}
