/** Shortens long lists for messages. Every "and N more" comes from here. Pure. */

/** Joins the first `most` texts and counts the rest: `a, b and 3 more`. */
export function firstFew(texts: readonly string[], limit: number, separator = ', '): string {
  const more = texts.length - limit;
  return texts.slice(0, limit).join(separator) + (more > 0 ? ` and ${more} more` : '');
}

/** The first `most` lines, and one more line that counts the rest and ends with `hint`. */
export function firstLines(lines: readonly string[], limit: number, hint = ''): readonly string[] {
  const more = lines.length - limit;
  return more > 0 ? [...lines.slice(0, limit), `and ${more} more${hint}`] : lines;
}
