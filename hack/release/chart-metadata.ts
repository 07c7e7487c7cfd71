/** Completes `Chart.yaml` with the annotations that Artifact Hub shows. Their values are YAML in a string. Pure. */
import { dump } from 'js-yaml';
import { arrayAt, type Fields, fieldsAt, textAt } from '../../src/api/fields.ts';
import type { ReleaseParameters } from './parameters.ts';

export function chartMetadata(
  chart: unknown,
  crds: readonly unknown[],
  { image, downloadUrl, homeUrl }: Pick<ReleaseParameters, 'image' | 'downloadUrl' | 'homeUrl'>,
): Fields {
  const images = [{ name: 'antipode', image: `${image}:${textAt(chart, 'appVersion')}` }];
  return {
    ...fieldsAt(chart),
    ...(homeUrl && { home: homeUrl, sources: [homeUrl] }),
    annotations: {
      ...fieldsAt(chart, 'annotations'),
      'artifacthub.io/crds': dump(crds.map(crdCard)),
      ...(image && { 'artifacthub.io/images': dump(images) }),
      // `make publish` writes this file.
      ...(downloadUrl && { 'artifacthub.io/signKey': dump({ url: `${downloadUrl}/cosign.pub` }) }),
    },
  };
}

function crdCard(crd: unknown): Fields {
  const kind = textAt(crd, 'spec', 'names', 'kind');
  const [version] = arrayAt(crd, 'spec', 'versions');
  return {
    kind,
    version: textAt(version, 'name'),
    name: textAt(crd, 'metadata', 'name'),
    displayName: kind,
    description: textAt(version, 'schema', 'openAPIV3Schema', 'description'),
  };
}
