/** The krew manifest of the plugin `dr`. Pure. */
import type { Fields } from '../../src/api/fields.ts';
import type { Platform, ReleaseParameters } from './parameters.ts';

export interface Archive {
  readonly platform: Platform;
  readonly file: string;
  readonly sha256: string;
}

/** Without a download URL, each `uri` is only a file name, and the manifest needs `krew install --archive`. */
export function krewManifest(
  version: string,
  archives: readonly Archive[],
  { downloadUrl, homeUrl }: Pick<ReleaseParameters, 'downloadUrl' | 'homeUrl'>,
): Fields {
  return {
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'dr' },
    spec: {
      version: `v${version}`,
      ...(homeUrl === undefined ? {} : { homepage: homeUrl }),
      shortDescription: 'Run disaster recovery with Antipode',
      description:
        'Shows whether applications are protected, runs DR tests, and starts failovers and failbacks.',
      platforms: archives.map(({ platform, file, sha256 }) => {
        const [os, arch] = platform.split('-');
        const uri = downloadUrl === undefined ? file : `${downloadUrl}/${file}`;
        return { selector: { matchLabels: { os, arch } }, uri, sha256, bin: 'antipode' };
      }),
    },
  };
}
