import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { expect, it } from 'vitest';
import { arrayAt, textAt } from '../../src/api/fields.ts';
import { ANTIPODE_VERSION } from '../../src/system/version.ts';
import { withDefault } from './chart.ts';
import { chartMetadata } from './chart-metadata.ts';
import { krewManifest } from './krew.ts';
import { sbom } from './sbom.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');

it('the chart and the image have the version of package.json', () => {
  expect(load(read('charts/antipode/Chart.yaml'))).toMatchObject({
    version: ANTIPODE_VERSION,
    appVersion: ANTIPODE_VERSION,
  });
  expect(read('Dockerfile')).toContain(`ARG VERSION=${ANTIPODE_VERSION}\n`);
});

it.each([
  ['image', 'repository'],
  ['prometheusRule', 'runbooks'],
])('sets the default of %s.%s verbatim, and keeps the comments', (group, key) => {
  const values = read('charts/antipode/values.yaml');

  const changed = withDefault(values, key, 'https://example.com/$&');

  expect(textAt(load(changed), group, key)).toBe('https://example.com/$&');
  expect(changed.match(/#.*/g)).toEqual(values.match(/#.*/g));
});

const chart = load(read('charts/antipode/Chart.yaml'));
const crds = [load(read('charts/antipode/files/crds/antipode.dev_drscenarios.yaml'))];

it("Artifact Hub's annotations name the CRDs, the image and the public key", () => {
  const addresses = { image: 'example.com/dr', downloadUrl: 'https://example.com/v1', homeUrl: undefined };

  const metadata = chartMetadata(chart, crds, addresses);

  const annotation = (name: string) => load(textAt(metadata, 'annotations', `artifacthub.io/${name}`) ?? '');
  expect(metadata).toMatchObject({ name: 'antipode', version: ANTIPODE_VERSION });
  expect(annotation('license')).toBe(JSON.parse(read('package.json')).license);
  expect(annotation('crds')).toMatchObject([
    { kind: 'DRScenario', version: 'v1alpha1', description: expect.any(String) },
  ]);
  expect(annotation('images')).toEqual([{ name: 'antipode', image: `example.com/dr:${ANTIPODE_VERSION}` }]);
  expect(annotation('signKey')).toEqual({ url: 'https://example.com/v1/cosign.pub' });
});

it('a chart without addresses names none', () => {
  const metadata = chartMetadata(chart, crds, {
    image: undefined,
    downloadUrl: undefined,
    homeUrl: undefined,
  });

  expect(JSON.stringify(metadata)).not.toMatch(/undefined|images|signKey|"home"/);
});

it('refuses to set a default whose key is ambiguous', () => {
  expect(() => withDefault('a:\n  tag: x\nb:\n  tag: y\n', 'tag', 'z')).toThrow('exactly one key');
});

it.each([
  [undefined, 'a.tar.gz'],
  ['https://example.com/v1', 'https://example.com/v1/a.tar.gz'],
])('the krew manifest for the download URL %s refers to %s', (downloadUrl, uri) => {
  const archives = [{ platform: 'linux-arm64', file: 'a.tar.gz', sha256: 'abc' }] as const;

  const manifest = krewManifest('1.2.3', archives, { downloadUrl, homeUrl: undefined });

  expect(arrayAt(manifest, 'spec', 'platforms')).toEqual([
    { selector: { matchLabels: { os: 'linux', arch: 'arm64' } }, uri, sha256: 'abc', bin: 'antipode' },
  ]);
});

it('the SBOM lists Node.js, and each version of a package once', () => {
  const packages = ['1.0.0', '2.0.0', '1.0.0'].map((version) => ({
    name: '@a/b',
    version,
    license: 'MIT',
    text: '',
  }));

  const components = arrayAt(sbom('1.2.3', '24.0.0', packages), 'components');

  expect(components.map((one) => textAt(one, 'purl'))).toEqual([
    'pkg:generic/node@24.0.0',
    'pkg:npm/%40a/b@1.0.0',
    'pkg:npm/%40a/b@2.0.0',
  ]);
});
