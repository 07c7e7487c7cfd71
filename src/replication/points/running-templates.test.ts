import { expect, it } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { withRunningTemplates } from './running-templates.ts';

const NEWEST = { spec: { containers: [{ image: 'web:2' }] } };
const RAN = { spec: { containers: [{ image: 'web:1' }] } };
const web = anObject('Deployment', 'shop/web', { spec: { replicas: 2, paused: true, template: NEWEST } });
const key = 'Deployment.apps/shop/web';
const entry = { key, apiVersion: 'apps/v1', digest: '', resourceVersion: '', bytes: 1 };
const pointOf = (more: object) => ({
  manifest: { ...manifestOf(), objects: [{ ...entry, ...more }] },
  digest: 'sha256:m',
  object: (wanted: string) => (wanted === key ? web : undefined),
});

it('a workload uses the template that was running, and is not paused', () => {
  const point = withRunningTemplates(pointOf({ ran: { template: RAN, note: '' } }));

  expect(point.object(key)).toEqual({ ...web, spec: { replicas: 2, template: RAN } });
});

it('a point without running templates is returned unchanged', () => {
  const point = pointOf({});

  expect(withRunningTemplates(point)).toBe(point);
});
