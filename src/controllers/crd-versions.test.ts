import { expect, test } from 'vitest';
import { anObject } from '../../test/support/objects.ts';
import { SERIES_LABEL } from '../api/ownership.ts';
import { RELEASE_SERIES } from '../system/version.ts';
import { crdMismatch } from './crd-versions.ts';

test.each([
  [{ [SERIES_LABEL]: RELEASE_SERIES }, undefined],
  [{ [SERIES_LABEL]: '9.1' }, expect.stringContaining('9.1')],
  [{}, expect.stringContaining('0.5 or earlier')],
])('a CRD with the labels %j has the mismatch %s', (labels, mismatch) => {
  const crd = anObject('CustomResourceDefinition', 'drscenarios.antipode.dev', { metadata: { labels } });

  expect(crdMismatch(crd)).toEqual(mismatch);
});
