/**
 * Rewrites image references by prefix. A Docker Hub image can be written in several ways, so images and prefixes are
 * normalised first, following distribution/reference (`ParseNormalizedNamed`).
 */
const HUB = 'docker.io';

/** The returned function gives an image's new name, or undefined if no prefix matches. */
export function imageRenamer(mapping: ReadonlyMap<string, string>): (image: string) => string | undefined {
  const prefixes = new Map(
    [...mapping].flatMap(([from, to]) => normalizePrefix(from).map((prefix) => [prefix, to])),
  );
  return (image) => {
    // In custom resources, an empty image means that their operator chooses one.
    if (image === '') return undefined;
    const name = normalizeImage(image);
    let longest = '';
    for (const from of prefixes.keys())
      if (from.length > longest.length && hasPrefix(name, from)) longest = from;
    const to = prefixes.get(longest);
    return to === undefined ? undefined : `${to}${name.slice(longest.length)}`;
  };
}

/** Matches only at a component boundary: `registry.example/shop` is not a prefix of `…/shopping`. */
function hasPrefix(image: string, from: string): boolean {
  if (!image.startsWith(from)) return false;
  const rest = image.slice(from.length);
  // A colon starts a tag, unless a path follows. Then it starts a port, which means a different registry.
  return rest === '' || rest.startsWith('/') || rest.startsWith('@') || /^:[^/]*$/.test(rest);
}

/** `nginx:1`, `library/nginx:1`, `docker.io/nginx:1`: all are `docker.io/library/nginx:1`. */
function normalizeImage(image: string): string {
  const name = withoutIndex(image);
  if (hasHost(name) && !name.startsWith(`${HUB}/`)) return name;
  const path = pathInHub(name);
  return path.includes('/') ? `${HUB}/${path}` : `${HUB}/library/${path}`;
}

/** Normalises a prefix. Without a slash it may be a registry, a Docker Hub user or an official image. */
function normalizePrefix(from: string): readonly string[] {
  const name = withoutIndex(from);
  const path = pathInHub(name);
  if (!path.includes('/')) return [name, `${HUB}/${path}`, `${HUB}/library/${path}`];
  return [path === name && hasHost(name) ? name : `${HUB}/${path}`];
}

/** Replaces Docker Hub's legacy host name. */
const withoutIndex = (name: string): string => name.replace(/^index\.docker\.io(?=\/|$)/, HUB);

const pathInHub = (name: string): string => (name.startsWith(`${HUB}/`) ? name.slice(HUB.length + 1) : name);

/** Whether what is before the first slash is a registry: it has a dot or a colon, or is `localhost`. */
function hasHost(name: string): boolean {
  const host = name.slice(0, Math.max(0, name.indexOf('/')));
  return /[.:]/.test(host) || host === 'localhost';
}
