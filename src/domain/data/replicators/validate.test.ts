import { expect, test } from 'vitest';
import { INVOICES, LEDGER, ORDERS, specWith } from '../../../../test/support/replicators.ts';
import { scopedStore } from '../../../api/allowlists.ts';
import { access } from '../../../api/v1alpha1/access.ts';
import { OPEN_TO_ALL } from '../../records/access/grant.ts';
import { accessProblem } from '../../records/access/spec.ts';
import { parseResponse, replicatorProblems } from './validate.ts';

test.each([
  ['[orders].cloudNativePG.cluster', [{ ...ORDERS, cloudNativePG: { cluster: 'other/orders' } }]],
  ['[again].cloudNativePG.cluster', [ORDERS, { ...ORDERS, name: 'again' }]],
  [
    '[invoices].bucket.recovery',
    [{ ...INVOICES, bucket: { source: { bucket: 'west' }, recovery: { bucket: 'west', prefix: 'copy' } } }],
  ],
  [
    '[invoices].bucket.source',
    [{ ...INVOICES, bucket: { ...INVOICES.bucket, source: { bucket: 'points' } } }],
  ],
  ['[ledger].clients', [{ ...LEDGER, clients: ['web'] }]],
])('a problem with %s names the field', (field, replicators) => {
  const spec = specWith(replicators, { store: { s3: { bucket: 'points', prefix: 'dr' } } });

  expect(replicatorProblems(spec)).toEqual([
    expect.stringContaining(`spec.replication.replicators${field} `),
  ]);
});

test('replicators need a rule for their namespace, and buckets must be allowed stores', () => {
  const problemOf = (replicator: object, replicators: boolean, buckets = ['s3://west', 's3://north']) => {
    const stores = buckets.map((location) =>
      scopedStore.parse({ scenariosIn: ['dr'], location, use: 'Replicator' }),
    );
    const rules = access.parse([{ scenariosIn: ['dr'], namespaces: ['shop'], into: ['shop'], replicators }]);
    return accessProblem(specWith([replicator]), {
      namespace: 'dr',
      source: rules,
      recovery: rules,
      policy: { ...OPEN_TO_ALL, stores },
    });
  };

  for (const replicator of [ORDERS, INVOICES, LEDGER]) {
    expect(problemOf(replicator, true)).toBeUndefined();
    expect(problemOf(replicator, false)).toContain('replicators: true');
  }
  expect(problemOf({ name: 'queue', job: { template: 'kube-system/x' } }, true)).toContain('kube-system');
  expect(problemOf(INVOICES, true, ['s3://west'])).toContain('replicators[invoices].bucket.recovery');
});

test.each([
  ['status', '<html>secret</html>'],
  ['status', '{"state":"Done","role":"Replica","lagSeconds":"secret"}'],
  ['status', '{"state":"Done","lagSeconds":0}'],
  ['promote', '{"state":"Done","role":"Replica"}'],
  ['demote', '{"state":"Done","role":"Primary"}'],
] as const)('%s is not confirmed by %s, which is not quoted', (verb, body) => {
  expect(parseResponse(body, verb)).toBeTypeOf('string');
  expect(parseResponse(body, verb)).not.toContain('secret');
});

test('unknown fields are ignored', () => {
  expect(parseResponse('{"state":"Done","role":"None","token":"7","new":1}\r\n', 'demote')).toMatchObject({
    token: '7',
  });
});
