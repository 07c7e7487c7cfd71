import { expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { Finding } from '../../records/scenario/feasibility-finding.ts';
import { planFindings, withUnits } from './feasibility-units.ts';

const workload = (name: string) => aWorkload('Deployment', name, { containers: [{ name: 'a' }] });
const [db, api, web, mail] = ['shop/db', 'shop/api', 'shop/web', 'post/mail'].map(workload);
const settings = anObject('ConfigMap', 'shop/settings');

function messageFor(object: KubeObject | undefined, changes: Partial<Finding> = {}) {
  const objects = [db, api, web, mail, settings].flatMap((one) => one ?? []);
  const byKey = new Map(objects.map((one) => [objectKey(one), one]));
  const units = [...byKey.keys()].map((id) => ({ id, objects: [id] }));
  const edge = (from: string, to: string) => ({
    from: `Deployment.apps/shop/${from}`,
    to: `Deployment.apps/shop/${to}`,
    because: [],
  });
  const point = {
    manifest: { units, edges: [edge('api', 'db'), edge('web', 'api')] },
    object: (key: string) => byKey.get(key),
  };
  const finding: Finding = {
    object: object === undefined ? 'Namespace/other' : objectKey(object),
    reason: 'RecoveryRefuses',
    message: 'no',
    remedy: 'do',
    ...changes,
  };
  return withUnits([finding], point, 'eu-north')[0]?.message;
}

test('a finding names the unit that it blocks and its dependents', () => {
  expect(messageFor(db)).toBe(
    'no; this blocks recovery of Deployment.apps/shop/db, Deployment.apps/shop/api, Deployment.apps/shop/web',
  );
  expect(messageFor(mail)).toBe('no; this blocks recovery of Deployment.apps/post/mail');
});

test('a conflicting workload blocks the units that might use it', () => {
  expect(messageFor(web, { isForeign: true })).toMatch(
    /recovery of (?=.*shop\/web)(?=.*shop\/api)(?=.*shop\/db)(?!.*mail)/,
  );
});

test('an object without dependents, or in no unit, blocks nothing', () => {
  expect(messageFor(settings)).toBe('no');
  expect(messageFor(undefined)).toBe('no');
});

const graphOf = (units: number) => ({
  name: 'recovery point p1',
  units: Array.from({ length: units }, (_, index) => ({
    id: `Deployment.apps/shop/w${index}`,
    objects: [`Deployment.apps/shop/w${index}`],
  })),
  edges: [],
});

test('a plannable graph has no findings', () => {
  expect(planFindings(graphOf(100), ['shop.example.com'])).toEqual([]);
});

test('too many units for one execution are reported with a remedy', () => {
  expect(planFindings(graphOf(3000), ['shop.example.com'])).toEqual([
    {
      object: 'spec.resources',
      reason: 'Unplannable',
      message: 'an execution would have 3003 steps, more than the limit of 2048',
      remedy: 'split the scenario into several, by namespaces or labels',
    },
  ]);
});
