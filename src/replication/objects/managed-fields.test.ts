import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { compactObject, withExpandedManagedFields } from './managed-fields.ts';

const fields = { manager: 'kubectl', operation: 'Apply', fieldsV1: { 'f:data': {} } };
const status = { manager: 'kubelet', operation: 'Update', subresource: 'status', fieldsV1: {} };
const config = (metadata: object) => anObject('ConfigMap', 'shop/a', { metadata });

test('an archive keeps managed fields, except for status entries', () => {
  const object = config({ managedFields: [fields, status] });
  expect(withExpandedManagedFields(compactObject(object))).toEqual(config({ managedFields: [fields] }));
});

test('an archive keeps no managed fields for controller-owned objects', () => {
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Widget', name: 'w', uid: '1', controller: true }];
  const kept = compactObject(config({ managedFields: [fields], ownerReferences }));
  expect(kept.metadata['managedFields']).toEqual([{ manager: 'kubectl' }]);
  expect(withExpandedManagedFields(kept)).toEqual(config({ ownerReferences }));
});
