/**
 * The CycloneDX SBOM. It lists the packages that the bundler included. `npm sbom` cannot tell them from test
 * tools, because all are devDependencies. Pure.
 */
import type { Fields } from '../../src/api/fields.ts';
import type { BundledPackage } from '../bundle.ts';

export function sbom(version: string, nodeVersion: string, packages: readonly BundledPackage[]): Fields {
  const libraries = packages.map(({ name, version: packageVersion, license }) => ({
    type: 'library',
    name,
    version: packageVersion,
    purl: `pkg:npm/${name.replace('@', '%40')}@${packageVersion}`,
    ...(license === undefined ? {} : { licenses: [{ expression: license }] }),
  }));
  const node = {
    type: 'platform',
    name: 'node',
    version: nodeVersion,
    description: 'The runtime that is embedded in the CLI executables',
    purl: `pkg:generic/node@${nodeVersion}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${nodeVersion}:*:*:*:*:*:*:*`,
  };
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      component: { type: 'application', name: 'antipode', version, licenses: [{ expression: 'Apache-2.0' }] },
    },
    // npm can install the same version in several folders.
    components: [node, ...new Map(libraries.map((library) => [library.purl, library])).values()],
  };
}
