/** Checks a scenario's receiver URL against the installation's allowlist. Pure. */

/**
 * @param url a valid URL
 * @param allowed the allowed URL prefixes; undefined allows any URL
 */
export function isReceiverUrlAllowed(url: string, allowed: readonly string[] | undefined): boolean {
  if (allowed === undefined) return true;
  const normalized = normalize(url);
  const prefixes = allowed.flatMap((entry) => normalize(entry) ?? []);
  return normalized !== undefined && prefixes.some((prefix) => normalized.startsWith(prefix));
}

/** Resolves `..` as the request would, and appends a slash so that a prefix matches only whole path segments. */
function normalize(url: string): string | undefined {
  if (!URL.canParse(url)) return undefined;
  const { origin, pathname } = new URL(url);
  return `${origin}${pathname}`.replace(/\/*$/, '/');
}
