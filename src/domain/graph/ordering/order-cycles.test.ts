import { describe, expect, it } from 'vitest';
import {
  API,
  api,
  DB,
  secret,
  unitsOf,
  using,
  WEB,
  web,
} from '../../../../test/support/graph/shop-objects.ts';
import { anObject, aWorkload, ownedBy } from '../../../../test/support/objects.ts';
import { buildGraph } from './order.ts';

describe('cycles', () => {
  it('are reported with their path and the cause of each edge', () => {
    const objects = [web(), api(), aWorkload('StatefulSet', 'shop/db')];
    const explicit = [
      { before: 'Deployment/shop/web', after: 'Deployment/shop/api' },
      { before: 'Deployment/shop/api', after: 'StatefulSet/shop/db' },
      { before: 'StatefulSet/shop/db', after: 'Deployment/shop/web' },
    ];

    expect(buildGraph(objects, explicit, true, [])).toEqual({
      kind: 'cycle',
      path: [API, WEB, DB, API],
      because: [
        { from: API, to: WEB, rule: 'explicit', field: 'spec.dependencies.edges[0]', certainty: 'certain' },
        { from: WEB, to: DB, rule: 'explicit', field: 'spec.dependencies.edges[2]', certainty: 'certain' },
        { from: DB, to: API, rule: 'explicit', field: 'spec.dependencies.edges[1]', certainty: 'certain' },
      ],
    });
  });

  it('do not arise when the user contradicts a reference, which is dropped with a warning', () => {
    const explicit = [{ before: 'Deployment/shop/web', after: 'Secret/shop/pw' }];

    const result = buildGraph([web(using('pw')), secret('pw')], explicit, true, []);

    expect(result).toMatchObject({
      kind: 'graph',
      graph: { units: [{ id: WEB }, { id: 'Secret/shop/pw' }] },
      warnings: [
        expect.stringMatching(
          /web needs Secret\/shop\/pw \(env-from-secret: .* because spec.dependencies.edges\[0\]/,
        ),
      ],
    });
  });

  it('arise when the user orders an object before its namespace', () => {
    const explicit = [{ before: 'Secret/shop/pw', after: 'Namespace/shop' }];

    const result = buildGraph([anObject('Namespace', 'shop'), secret('pw')], explicit, true, []);

    expect(result).toMatchObject({ kind: 'cycle' });
  });

  it('can consist of one object that is ordered before itself', () => {
    const explicit = [{ before: 'Deployment/shop/web', after: 'Deployment.apps/shop/web' }];

    expect(buildGraph([web()], explicit, true, [])).toMatchObject({ kind: 'cycle', path: [WEB, WEB] });
  });

  it('are not caused by ownership: a driver that owns the ConfigMap it mounts comes after it', () => {
    const driver = anObject('Pod', 'shop/driver', { spec: { volumes: [{ configMap: { name: 'conf' } }] } });
    const conf = anObject('ConfigMap', 'shop/conf', { metadata: { ownerReferences: [ownedBy(driver)] } });

    expect(unitsOf([driver, conf])).toEqual({
      'Pod/shop/driver': ['ConfigMap/shop/conf', 'Pod/shop/driver'],
    });
  });

  it('are not caused by a ServiceAccount whose Secret is fetched using that ServiceAccount', () => {
    const external = 'external-secrets.io/v1';
    const store = anObject('SecretStore', 'shop/vault', {
      apiVersion: external,
      spec: { provider: { vault: { auth: { kubernetes: { serviceAccountRef: { name: 'app' } } } } } },
    });
    const made = anObject('ExternalSecret', 'shop/made', {
      apiVersion: external,
      spec: { secretStoreRef: { name: 'vault', kind: 'SecretStore' } },
    });
    const listed = [{ name: 'made' }];
    const account = anObject('ServiceAccount', 'shop/app', { imagePullSecrets: listed, secrets: listed });

    const copied = anObject('Secret', 'shop/made', { metadata: { ownerReferences: [ownedBy(made)] } });

    const withoutCopy = buildGraph([account, made, store], [], true, []);

    expect(withoutCopy.kind).toBe('graph');
    expect(Object.values(unitsOf([account, made, store, copied]))).toEqual([
      ['Secret/shop/made'],
      ['ServiceAccount/shop/app', 'SecretStore.external-secrets.io/shop/vault'],
      ['ExternalSecret.external-secrets.io/shop/made'],
    ]);
  });
});
