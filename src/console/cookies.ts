/** Reads one cookie from a Cookie header. @returns an empty string if the cookie is absent */
export function cookieOf(header: string, name: string): string {
  const start = `${name}=`;
  const pair = header.split(/; */).find((one) => one.startsWith(start));
  return pair?.slice(start.length) ?? '';
}
