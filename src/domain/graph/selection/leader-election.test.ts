import { describe, expect, it } from 'vitest';
import { anObject, type ObjectParts } from '../../../../test/support/objects.ts';
import { withoutElection } from './leader-election.ts';
import { omissionChecker } from './omitted-objects.ts';

const outcomeOf = (kind: string, parts: ObjectParts) =>
  omissionChecker({ get: () => undefined })(anObject(kind, 'shop/x', parts)) ?? 'copied';
const annotated = (annotations: Record<string, string>, parts: object = {}) => ({
  ...parts,
  metadata: { annotations },
});

describe('runtime state of the source cluster', () => {
  it.each<[string, string, ObjectParts, string]>([
    ['a database leader record', 'Endpoints', annotated({ leader: 'db-0', ttl: '30' }), 'Transient'],
    ['a database initialisation marker', 'ConfigMap', annotated({ initialize: '758' }), 'Transient'],
    ['the settings of a database', 'Endpoints', annotated({ config: '{}', initialize: '758' }), 'copied'],
    ['a ConfigMap with data', 'ConfigMap', annotated({ leader: 'Ada' }, { data: { a: '1' } }), 'copied'],
    ['a Spring leader election', 'ConfigMap', { data: { 'leader.id.jobs': 'web-1' } }, 'Transient'],
    [
      'Endpoints of Pods',
      'Endpoints',
      { subsets: [{ addresses: [{ ip: '10.2.7.31', targetRef: { kind: 'Pod', name: 'db-0' } }] }] },
      'ClusterOwned',
    ],
    [
      'Endpoints outside of the region',
      'Endpoints',
      { subsets: [{ addresses: [{ ip: '192.0.2.1' }] }] },
      'copied',
    ],
    [
      'the certificate request of a Pod',
      'PodCertificateRequest',
      { apiVersion: 'certificates.k8s.io/v1' },
      'ClusterOwned',
    ],
    ['the eviction of a Pod', 'Eviction', { apiVersion: 'lifecycle.k8s.io/v1alpha1' }, 'ClusterOwned'],
    ['a Longhorn node', 'Node', { apiVersion: 'longhorn.io/v1beta2' }, 'ClusterOwned'],
    ['a Longhorn setting', 'Setting', { apiVersion: 'longhorn.io/v1beta2' }, 'copied'],
    [
      'the database of LINSTOR',
      'Resources',
      { apiVersion: 'internal.linstor.linbit.com/v1' },
      'ClusterOwned',
    ],
  ])('%s (%s)', (_, kind, parts, outcome) => {
    expect(outcomeOf(kind, parts)).toBe(outcome);
  });

  it('is stripped from an object that also holds configuration', () => {
    const object = anObject('Endpoints', 'shop/db-config', annotated({ config: '{}', initialize: '758' }));

    expect(withoutElection(object).metadata.annotations).toEqual({ config: '{}' });
  });
});
