import { describe, expect, it } from 'vitest';
import { drScenarioSpec } from './dr-scenario.ts';

const minimal = {
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
};

describe('the spec of a DRScenario', () => {
  it('applies all defaults to a minimal spec', () => {
    expect(drScenarioSpec.parse(minimal)).toEqual({
      ...minimal,
      dependencies: { infer: true, edges: [], rules: [], readiness: [] },
      replication: {
        engine: 'native',
        velero: { namespace: 'velero', storageLocation: 'default', snapshotMoveData: false },
        store: {},
        keep: 5,
        retention: { weekly: 0, monthly: 0 },
        schedule: { exclusionWindows: [] },
        standby: 'None',
        conflicts: 'Report',
        volumes: { strategy: 'Auto', claims: [], snapshotTimeout: '5m' },
        transforms: [],
        hooks: [],
      },
      failover: { mode: 'Manual', stepTimeout: '5m' },
      dns: { records: [], moment: 'AfterReady', timeout: '2m' },
      verification: { checks: [], customResources: [], withoutIsolation: false },
      suspend: false,
    });
  });

  it('applies the remaining defaults to a partly specified section', () => {
    const spec = drScenarioSpec.parse({ ...minimal, failover: { mode: 'Automatic' } });

    expect(spec.failover).toEqual({ mode: 'Automatic', stepTimeout: '5m' });
  });

  it.each([
    ['192.0.2.53:53', true],
    ['ns1.example.com:5353', true],
    ['[2001:db8::53]:65535', true],
    ['ns1.example.com', false],
    ['192.0.2.53:0', false],
    ['192.0.2.53:65536', false],
    [':53', false],
    ['2001:db8::53:53 ', false],
  ])('accepts %s as a DNS server: %s', (address, isValid) => {
    const dns = { authoritativeServers: [address] };

    expect(drScenarioSpec.safeParse({ ...minimal, dns }).success).toBe(isValid);
  });

  it.each([
    ['StatefulSet/shop/db', true],
    ['Certificate.cert-manager.io/shop/tls', true],
    ['ClusterRole.rbac.authorization.k8s.io/system:reader', true],
    ['Deployment', false],
    ['Deployment/shop/', false],
    ['apps/v1/Deployment/shop', false],
    ['Deployment/Shop/web', false],
  ])('accepts %s as an object key: %s', (key, isValid) => {
    const resources = { namespaces: ['shop'], exclude: [key] };

    expect(drScenarioSpec.safeParse({ ...minimal, resources }).success).toBe(isValid);
  });

  it.each([
    ['valid fields', {}, true],
    ['an invalid name', { name: 'Queue First' }, false],
    ['an expression of 1024 characters', { match: 'x'.repeat(1024) }, true],
    ['an expression of 1025 characters', { match: 'x'.repeat(1025) }, false],
    ['no expression', { match: '' }, false],
  ])('validates %s in a rule', (_what, changes, isValid) => {
    const rules = [{ name: 'queue-first', match: 'true', needs: { match: 'true' }, ...changes }];

    expect(drScenarioSpec.safeParse({ ...minimal, dependencies: { rules } }).success).toBe(isValid);
  });

  it('treats the dependency of a rule as required by default', () => {
    const rules = [{ name: 'queue-first', match: 'true', needs: { match: 'true' } }];
    const spec = drScenarioSpec.parse({ ...minimal, dependencies: { rules } });

    expect(spec.dependencies).toEqual({
      infer: true,
      edges: [],
      readiness: [],
      rules: [{ ...rules[0], optional: false }],
    });
  });

  it.each([
    [64, true],
    [65, false],
  ])('accepts %i rules: %s', (count, isValid) => {
    const one = { match: 'true', needs: { match: 'true' } };
    const rules = Array.from({ length: count }, (_, index) => ({ ...one, name: `rule-${index}` }));

    expect(drScenarioSpec.safeParse({ ...minimal, dependencies: { rules } }).success).toBe(isValid);
  });
});
