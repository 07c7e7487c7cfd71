/** Parses the parameters of `make release`. Addresses have no defaults: only the publisher knows them. Pure. */

export interface ReleaseParameters {
  /** The image repository, without a tag. */
  readonly image: string | undefined;
  /** The URLs have no trailing slash. */
  readonly downloadUrl: string | undefined;
  readonly homeUrl: string | undefined;
  readonly runbooksUrl: string | undefined;
  readonly platforms: readonly Platform[];
}

/** Named as in Go and krew. macOS is missing because its executables must be signed there. */
export const PLATFORMS = ['linux-amd64', 'linux-arm64'] as const;
export type Platform = (typeof PLATFORMS)[number];

export type Parsed =
  | { readonly kind: 'parameters'; readonly parameters: ReleaseParameters }
  | { readonly kind: 'problems'; readonly problems: readonly string[] };

const REPOSITORY = /^([a-zA-Z0-9.-]+(:\d+)?\/)?[a-z0-9][a-z0-9._-]*(\/[a-z0-9][a-z0-9._-]*)*$/;
/** File names are appended, so a query or fragment cannot work. Credentials would be published. */
const BASE_URL = /^https?:\/\/[^\s/@?#"\\]+(\/[^\s?#"\\]*)?$/;

/** An empty variable counts as absent. `TAG`, if set, must name `version`. */
export function parseParameters(environment: NodeJS.ProcessEnv, version: string): Parsed {
  const problems: string[] = [];
  const read = (name: string, isValid: (value: string) => boolean, fix: string): string | undefined => {
    const value = environment[name] || undefined;
    if (value !== undefined && !isValid(value)) problems.push(`${name}=${value} is not valid: ${fix}`);
    return value;
  };
  const url = (name: string): string | undefined =>
    read(
      name,
      (value) => BASE_URL.test(value),
      'pass an http(s) URL without credentials, query or fragment',
    )?.replace(/\/+$/, '');

  read(
    'TAG',
    (tag) => tag === `v${version}`,
    `package.json has version ${version}, so the tag must be v${version}`,
  );
  const names = read(
    'PLATFORMS',
    (list) => list.split(',').every((name) => PLATFORMS.some((platform) => platform === name)),
    `choose from ${PLATFORMS.join(',')}`,
  )?.split(',');
  const parameters = {
    image: read(
      'IMAGE',
      (image) => REPOSITORY.test(image),
      `pass a lower-case repository without a tag; the tag is ${version}`,
    ),
    downloadUrl: url('DOWNLOAD_URL'),
    homeUrl: url('HOME_URL'),
    runbooksUrl: url('RUNBOOKS_URL'),
    platforms: PLATFORMS.filter((platform) => names?.includes(platform) ?? true),
  };
  return problems.length > 0 ? { kind: 'problems', problems } : { kind: 'parameters', parameters };
}
