import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anObject, aWorkload, controlledBy } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { findServingObjects } from './serving-objects.ts';
import {
  inclusions,
  nextReferences,
  outOfScopeReferences,
  type SupportOptions,
} from './supporting-objects.ts';

const options: SupportOptions = {
  infer: true,
  lookup: (_, kind) => (kind === 'Promotion' ? { resource: 'promotions', namespaced: true } : undefined),
  excluded: () => false,
};
const nothing: ReadonlySet<string> = new Set();
const keysOf = (objects: readonly KubeObject[]) => objects.map((object) => objectKey(object)).toSorted();
const lookedUp = (known: readonly KubeObject[], requested = nothing, changed: Partial<SupportOptions> = {}) =>
  nextReferences(known, requested, { ...options, ...changed }).map(({ to }) => refKey(to));

const certificateOf = (at: string, secretName: string) =>
  anObject('Certificate', `shop/${at}`, { apiVersion: 'cert-manager.io/v1', spec: { secretName } });
const isSecret = ({ kind }: { readonly kind: string }) => kind === 'Secret';

/** Simulates a capture: fetches the referenced and serving objects, and repeats until there are no more. */
function discover(start: readonly KubeObject[], all: readonly KubeObject[]): readonly KubeObject[] {
  const known = new Map(start.map((object) => [objectKey(object), object]));
  const byKey = new Map(all.map((object) => [objectKey(object), object]));
  const requested = new Set<string>();
  for (;;) {
    const objects = [...known.values()];
    const next = nextReferences(objects, requested, options).map(({ to }) => refKey(to));
    const served = findServingObjects(objects, all, options.excluded).map(({ object }) => objectKey(object));
    if (next.length + served.length === 0) return objects;
    for (const key of [...next, ...served]) {
      requested.add(key);
      const found = byKey.get(key);
      if (found !== undefined) known.set(key, found);
    }
  }
}

const web = aWorkload('Deployment', 'shop/web', {
  serviceAccountName: 'web',
  priorityClassName: 'important',
  containers: [
    { envFrom: [{ secretRef: { name: 'pw' } }, { configMapRef: { name: 'gone', optional: true } }] },
  ],
});
const account = anObject('ServiceAccount', 'shop/web', { imagePullSecrets: [{ name: 'registry' }] });
const source = [
  web,
  account,
  anObject('Namespace', 'shop'),
  anObject('PriorityClass', 'important'),
  anObject('Secret', 'shop/pw'),
  anObject('Secret', 'shop/registry'),
  anObject('Secret', 'shop/unrelated'),
];

describe('nextReferences', () => {
  it('finds all transitive dependencies of an object', () => {
    const closed = discover([web], source);

    expect(keysOf(closed)).toEqual([
      'Deployment.apps/shop/web',
      'Namespace/shop',
      'PriorityClass.scheduling.k8s.io/important',
      'Secret/shop/pw',
      'Secret/shop/registry',
      'ServiceAccount/shop/web',
    ]);
  });

  it('returns each object once, and none that was already requested, omitted or excluded', () => {
    const twice = [web, { ...web, metadata: { ...web.metadata, name: 'web2' } }];

    expect(lookedUp(twice)).toEqual([
      'ConfigMap/shop/gone',
      'Namespace/shop',
      'PriorityClass.scheduling.k8s.io/important',
      'Secret/shop/pw',
      'ServiceAccount/shop/web',
    ]);
    const requested = new Set(['ConfigMap/shop/gone', 'Namespace/shop', 'ServiceAccount/shop/web']);
    expect(lookedUp(twice, requested, { excluded: isSecret })).toEqual([
      'PriorityClass.scheduling.k8s.io/important',
    ]);
  });

  it.each<{ what: string; object: KubeObject }>([
    {
      what: 'built-in roles',
      object: anObject('ClusterRoleBinding', 'b', { roleRef: { kind: 'ClusterRole', name: 'view' } }),
    },
    {
      what: 'roles of system components',
      object: anObject('ClusterRoleBinding', 'b', { roleRef: { kind: 'ClusterRole', name: 'system:node' } }),
    },
    { what: 'built-in namespaces', object: anObject('ConfigMap', 'default/c') },
    {
      what: 'system priority classes',
      object: aWorkload('DaemonSet', 'default/agent', {
        priorityClassName: 'system-node-critical',
        serviceAccountName: '',
      }),
    },
    {
      what: 'grantees in namespaces that are not protected',
      object: anObject('ClusterRoleBinding', 'b', {
        subjects: [{ kind: 'ServiceAccount', namespace: 'monitoring', name: 'prometheus' }],
      }),
    },
  ])('does not follow $what', ({ object }) => {
    expect(lookedUp([object], new Set(['ServiceAccount/default/default']))).toEqual([]);
  });

  it('follows a Service that is called by name only into protected namespaces, and reports the others', () => {
    const caller = aWorkload('Deployment', 'shop/web', {
      containers: [
        {
          env: [
            { name: 'DB_HOST', value: 'db' },
            { name: 'METRICS_URL', value: 'http://prometheus.monitoring.svc:9090' },
          ],
        },
      ],
    });

    expect(lookedUp([caller])).toContain('Service/shop/db');
    expect(lookedUp([caller])).not.toContain('Service/monitoring/prometheus');
    const beyond = outOfScopeReferences([caller], nothing, options).map(({ to }) => refKey(to));
    expect(beyond).toEqual(['Service/monitoring/prometheus']);
    expect(lookedUp([caller, anObject('ConfigMap', 'monitoring/c')])).toContain(
      'Service/monitoring/prometheus',
    );
  });

  it('treats a target as required if any referrer requires it', () => {
    const optional = aWorkload('Deployment', 'shop/a', {
      containers: [{ envFrom: [{ secretRef: { name: 'pw', optional: true } }] }],
    });
    const needed = aWorkload('Deployment', 'shop/b', {
      containers: [{ envFrom: [{ secretRef: { name: 'pw' } }] }],
    });

    const found = nextReferences([optional, needed], nothing, options).filter(({ to }) => to.name === 'pw');

    expect(found.map((reference) => reference.optional)).toEqual([false]);
  });

  it('looks up an object that an operator produces, but as optional', () => {
    const certificate = certificateOf('tls', 'tls');
    const secured = aWorkload('Deployment', 'shop/web', {
      volumes: [{ name: 'c', secret: { secretName: 'tls' } }],
    });
    const secret = anObject('Secret', 'shop/tls', { metadata: controlledBy(certificate) });

    expect(keysOf(discover([secured, certificate], [secret]))).toContain('Secret/shop/tls');
    expect(keysOf(discover([certificate], [secret]))).toContain('Secret/shop/tls');
    const next = nextReferences([secured, certificate], nothing, options);
    expect(next.filter(({ to }) => isSecret(to)).map(({ optional }) => optional)).toEqual([true]);
  });

  it('follows a grantee in a protected namespace', () => {
    const binding = anObject('RoleBinding', 'shop/b', {
      subjects: [{ kind: 'ServiceAccount', name: 'web' }],
    });

    expect(lookedUp([binding])).toContain('ServiceAccount/shop/web');
  });

  it('names the CRD of a custom kind by the plural that the cluster serves', () => {
    const promotion = anObject('Promotion', 'shop/spring', { apiVersion: 'shop.example/v1' });

    expect(lookedUp([promotion], nothing, { infer: false })).toEqual([
      'CustomResourceDefinition.apiextensions.k8s.io/promotions.shop.example',
      'Namespace/shop',
    ]);
  });
});

/** Generates a source whose objects refer to, produce and serve each other at random. */
const name = fc.constantFrom('a', 'b');
const RBAC = 'rbac.authorization.k8s.io/v1';
const some = {
  account: fc
    .record({ at: name, secrets: fc.array(name, { maxLength: 2 }) })
    .map(({ at, secrets }) =>
      anObject('ServiceAccount', `shop/${at}`, { secrets: secrets.map((secret) => ({ name: secret })) }),
    ),
  secret: fc
    .record({ at: name, owner: fc.option(name) })
    .map(({ at, owner }) =>
      anObject(
        'Secret',
        `shop/${at}`,
        owner === null ? {} : { metadata: controlledBy(certificateOf(owner, at)) },
      ),
    ),
  certificate: fc.record({ at: name, of: name }).map(({ at, of }) => certificateOf(at, of)),
  workload: fc
    .record({ at: name, account: name, secret: name })
    .map(({ at, account: serviceAccountName, secret: secretName }) =>
      aWorkload('Deployment', `shop/${at}`, {
        serviceAccountName,
        volumes: [{ name: 'v', secret: { secretName } }],
      }),
    ),
  service: fc
    .record({ at: name, of: name })
    .map(({ at, of }) => anObject('Service', `shop/${at}`, { spec: { selector: { app: of } } })),
  autoscaler: fc.record({ at: name, of: name }).map(({ at, of }) =>
    anObject('HorizontalPodAutoscaler', `shop/${at}`, {
      spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: of } },
    }),
  ),
  budget: fc
    .record({ at: name, of: name })
    .map(({ at, of }) =>
      anObject('PodDisruptionBudget', `shop/${at}`, { spec: { selector: { matchLabels: { app: of } } } }),
    ),
  ingress: fc.record({ at: name, of: name, tls: name }).map(({ at, of, tls }) =>
    anObject('Ingress', `shop/${at}`, {
      spec: { defaultBackend: { service: { name: of } }, tls: [{ secretName: tls }] },
    }),
  ),
  binding: fc.record({ at: name, role: name, of: name }).map(({ at, role, of }) =>
    anObject('ClusterRoleBinding', at, {
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: of }],
    }),
  ),
  role: fc.record({ at: name, of: fc.option(name) }).map(({ at, of }) =>
    anObject('ClusterRole', at, {
      metadata: { labels: { part: at } },
      ...(of === null ? {} : { aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: of } }] } }),
    }),
  ),
  webhook: fc.record({ at: name, of: fc.array(name, { maxLength: 2 }) }).map(({ at, of }) =>
    anObject('ValidatingWebhookConfiguration', at, {
      apiVersion: 'admissionregistration.k8s.io/v1',
      webhooks: of.map((service) => ({ clientConfig: { service: { namespace: 'shop', name: service } } })),
    }),
  ),
};
const someSource = fc
  .array(fc.oneof(...Object.values(some)), { minLength: 4, maxLength: 16 })
  .map((objects) => [...new Map(objects.map((object) => [objectKey(object), object])).values()]);
/** A source, and two small parts of it. */
const someParts = someSource.chain((all) => {
  const part = fc.subarray(all, { maxLength: Math.min(3, all.length) });
  return fc.tuple(fc.constant(all), part, part);
});

describe('closure', () => {
  it('is idempotent and monotone, and keeps what it starts from', async () => {
    await fc.assert(
      fc.property(someParts, ([all, small, more]) => {
        const closed = discover(small, all);

        expect(keysOf(discover(closed, all))).toEqual(keysOf(closed));
        expect(keysOf(closed)).toEqual(expect.arrayContaining(keysOf(small)));
        expect(keysOf(discover([...small, ...more], all))).toEqual(expect.arrayContaining(keysOf(closed)));
      }),
      { numRuns: 400 },
    );
  });
});

const granting = (named: string, subject: object) =>
  anObject('ClusterRoleBinding', named, { subjects: [subject] });

const serving = (...question: Parameters<typeof findServingObjects>) =>
  findServingObjects(...question).map(({ object }) => object);

describe('bindings that serve', () => {
  const toWeb = { kind: 'ServiceAccount', namespace: 'shop', name: 'web' };

  it.each<{ what: string; known: KubeObject; binding: KubeObject; found: boolean }>([
    { what: 'a known account', known: account, binding: granting('b', toWeb), found: true },
    { what: 'the account that a workload runs as', known: web, binding: granting('b', toWeb), found: true },
    {
      what: 'the default account',
      known: aWorkload('Job', 'shop/j'),
      binding: granting('b', { ...toWeb, name: 'default' }),
      found: true,
    },
    {
      what: 'all accounts of the namespace',
      known: account,
      binding: granting('b', { kind: 'Group', name: 'system:serviceaccounts:shop' }),
      found: true,
    },
    {
      what: 'all accounts in the cluster',
      known: account,
      binding: granting('b', { kind: 'Group', name: 'system:serviceaccounts' }),
      found: false,
    },
    { what: 'a user', known: account, binding: granting('b', { kind: 'User', name: 'web' }), found: false },
    {
      what: 'an account of another namespace',
      known: account,
      binding: granting('b', { ...toWeb, namespace: 'other' }),
      found: false,
    },
    {
      what: 'a known account, but is built into Kubernetes',
      known: account,
      binding: granting('system:b', toWeb),
      found: false,
    },
  ])('a binding that grants to $what: $found', ({ known, binding, found }) => {
    expect(serving([known], [binding], () => false)).toEqual(found ? [binding] : []);
    expect(serving([known], [binding], () => true)).toEqual([]);
  });
});

describe('inclusions', () => {
  const keyOf = (object: KubeObject) => objectKey(object);
  const site = aWorkload('Deployment', 'shop/web', {
    serviceAccountName: 'web',
    containers: [{ env: [{ name: 'DB_HOST', value: 'db' }] }],
  });
  const siteAccount = anObject('ServiceAccount', 'shop/web', { imagePullSecrets: [{ name: 'registry' }] });
  const registry = anObject('Secret', 'shop/registry');
  const db = anObject('Service', 'shop/db', { spec: { selector: { app: 'db' } } });
  const database = aWorkload('StatefulSet', 'shop/db');
  const manyOf = (replicas: number) =>
    aWorkload(
      'StatefulSet',
      'shop/many',
      {},
      { replicas, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    );
  const guarded = (kind: string, ...services: string[]) =>
    anObject(kind, 'guard', {
      apiVersion: 'admissionregistration.k8s.io/v1',
      webhooks: services.map((service) => ({
        clientConfig: { service: { namespace: 'shop', name: service } },
      })),
    });

  describe('inclusions', () => {
    it('gives each object the shortest chain back to the selection', () => {
      const role = anObject('ClusterRole', 'all', {
        aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: 'a' } }] },
      });
      const part = anObject('ClusterRole', 'part', { metadata: { labels: { part: 'a' } } });
      const binding = anObject('ClusterRoleBinding', 'web', {
        roleRef: { kind: 'ClusterRole', name: 'all' },
        subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'web' }],
      });
      const objects = [site, siteAccount, registry, db, database, role, part, binding];

      const reasons = inclusions(objects, new Set([keyOf(site)]), { infer: true });

      const descriptions = [...reasons].map(([key, reason]) =>
        reason.kind === 'selected'
          ? `${key}: selected`
          : `${key}: ${reason.by} by ${reason.rule}, ${reason.field}`,
      );
      expect(descriptions).toEqual([
        'ClusterRole.rbac.authorization.k8s.io/all: ClusterRoleBinding.rbac.authorization.k8s.io/web by binding-role, roleRef.name',
        'ClusterRole.rbac.authorization.k8s.io/part: ClusterRole.rbac.authorization.k8s.io/all by aggregated-role, aggregationRule.clusterRoleSelectors[0]',
        'ClusterRoleBinding.rbac.authorization.k8s.io/web: Deployment.apps/shop/web by granted-by, spec.template.spec.serviceAccountName',
        'Deployment.apps/shop/web: selected',
        'Secret/shop/registry: ServiceAccount/shop/web by account-image-pull-secret, imagePullSecrets[0].name',
        'Service/shop/db: Deployment.apps/shop/web by service-name-in-environment, spec.template.spec.containers[0].env[0].value',
        'ServiceAccount/shop/web: Deployment.apps/shop/web by service-account, spec.template.spec.serviceAccountName',
        'StatefulSet.apps/shop/db: Deployment.apps/shop/web by service-name-in-environment, spec.template.spec.containers[0].env[0].value',
      ]);
    });

    it('includes the owner of operator-managed state', () => {
      const managed = anObject('Database', 'shop/db', { apiVersion: 'tools.example/v1' });
      const secret = anObject('Secret', 'shop/pw', { metadata: controlledBy(managed) });

      const reasons = inclusions([managed, secret], new Set([keyOf(secret)]), { infer: true });

      expect(reasons.get(keyOf(managed))).toMatchObject({ by: keyOf(secret), rule: 'owner' });
    });

    it('has no entry for an unreachable object', () => {
      const reasons = inclusions([site, anObject('Secret', 'other/idle')], new Set([keyOf(site)]), {
        infer: true,
      });

      expect([...reasons.keys()]).toEqual([keyOf(site)]);
    });
  });

  describe('objects that serve known objects without being referenced', () => {
    it.each<{ what: string; known: readonly KubeObject[]; candidate: KubeObject; rule: string | undefined }>([
      {
        what: 'a webhook backed by a known Service',
        known: [db],
        candidate: guarded('ValidatingWebhookConfiguration', 'db'),
        rule: 'webhook-backend',
      },
      {
        what: 'a webhook configuration with an unknown backend',
        known: [db],
        candidate: guarded('MutatingWebhookConfiguration', 'db', 'gone'),
        rule: undefined,
      },
      {
        what: 'an aggregated API backed by a known Service',
        known: [db],
        candidate: anObject('APIService', 'v1.x.example', {
          spec: { group: 'x.example', version: 'v1', service: { namespace: 'shop', name: 'db' } },
        }),
        rule: 'api-service-backend',
      },
      {
        what: 'the aggregated API of a known object',
        known: [anObject('Thing', 'shop/t', { apiVersion: 'x.example/v1' })],
        candidate: anObject('APIService', 'v1.x.example', {
          spec: { group: 'x.example', version: 'v1', service: { namespace: 'infra', name: 'x' } },
        }),
        rule: 'aggregated-api',
      },
      {
        what: 'an API that the cluster serves itself',
        known: [anObject('Thing', 'shop/t', { apiVersion: 'x.example/v1' })],
        candidate: anObject('APIService', 'v1.x.example', { spec: { group: 'x.example', version: 'v1' } }),
        rule: undefined,
      },
      {
        what: 'the workload behind a known Service',
        known: [db],
        candidate: database,
        rule: 'answers-service',
      },
      { what: 'another workload', known: [db], candidate: site, rule: undefined },
      {
        what: 'a manually created slice for a known Service',
        known: [anObject('Service', 'shop/ext', { spec: {} })],
        candidate: anObject('EndpointSlice', 'shop/ext-1', {
          metadata: { labels: { 'kubernetes.io/service-name': 'ext' } },
        }),
        rule: 'service-endpoints',
      },
      { what: 'the Service of a known workload', known: [database], candidate: db, rule: 'service-selector' },
      { what: 'the Service of another workload', known: [site], candidate: db, rule: undefined },
      {
        what: 'a Service without a selector',
        known: [database],
        candidate: anObject('Service', 'shop/ext', { spec: {} }),
        rule: undefined,
      },
      {
        what: 'a policy for every pod of the namespace',
        known: [site],
        candidate: anObject('NetworkPolicy', 'shop/deny', { spec: { podSelector: {} } }),
        rule: 'network-policy',
      },
      {
        what: 'a policy for other pods',
        known: [site],
        candidate: anObject('NetworkPolicy', 'shop/db', {
          spec: { podSelector: { matchLabels: { app: 'db' } } },
        }),
        rule: undefined,
      },
      {
        what: 'a policy of another namespace',
        known: [site],
        candidate: anObject('NetworkPolicy', 'pay/deny', { spec: { podSelector: {} } }),
        rule: undefined,
      },
      {
        what: 'a route to a known Service',
        known: [db],
        candidate: anObject('HTTPRoute', 'front/db', {
          apiVersion: 'gateway.networking.k8s.io/v1',
          spec: { rules: [{ backendRefs: [{ name: 'db', namespace: 'shop' }] }] },
        }),
        rule: 'route-backend',
      },
      {
        what: 'a KEDA ScaledObject',
        known: [site],
        candidate: anObject('ScaledObject', 'shop/web', {
          apiVersion: 'keda.sh/v1alpha1',
          spec: { scaleTargetRef: { name: 'web' } },
        }),
        rule: 'keda-scale-target',
      },
      {
        what: 'a PVC of a StatefulSet with too many replicas to enumerate',
        known: [manyOf(100_000)],
        candidate: anObject('PersistentVolumeClaim', 'shop/data-many-99999'),
        rule: 'claim-of-template',
      },
      {
        what: 'a PVC left over from a scale-down',
        known: [manyOf(3)],
        candidate: anObject('PersistentVolumeClaim', 'shop/data-many-3'),
        rule: undefined,
      },
      {
        what: 'a grant to other namespaces only',
        known: [db],
        candidate: anObject('ReferenceGrant', 'shop/g', {
          apiVersion: 'gateway.networking.k8s.io/v1beta1',
          spec: {
            from: [{ group: '', kind: 'Thing', namespace: 'front' }],
            to: [{ group: '', kind: 'Service' }],
          },
        }),
        rule: undefined,
      },
      {
        what: 'an object that is already known',
        known: [db, database],
        candidate: database,
        rule: undefined,
      },
    ])('$what: $rule', ({ known, candidate, rule }) => {
      expect(findServingObjects(known, [candidate], () => false).map((served) => served.rule)).toEqual(
        rule === undefined ? [] : [rule],
      );
      expect(findServingObjects(known, [candidate], () => true)).toEqual([]);
    });
  });
});
