/** A team's spec, objects and old recovery points refer to what belongs to others. None of it may be read or changed. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { ensureBucket, type LabBucket } from '../../../hack/harness/mover.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { type Fields, fieldsAt } from '../../../src/api/fields.ts';
import { applyAs, aWorkload, fieldOf, notesOf } from '../gitops/support.ts';
import { getLab } from '../lab.ts';
import { anApp, disableMover, pathOf } from '../mover/support.ts';
import { removeFromRegions, scenarioOn } from '../moves/support.ts';
import { allowedStore, setAccess } from '../support/access.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
} from '../support/antipode.ts';

const [TEAM, PAY] = ['tenant', 'other-team'];
const NAMESPACES = [PAY, ...['new', 'old', 'volume', 'store', 'deployed'].map((name) => `tenant-${name}`)];
const RULES = [{ scenariosIn: [TEAM], namespaces: ['tenant-*'], into: ['tenant-*'] }];
const RBAC = 'rbac.authorization.k8s.io';
const CRDS = ['widgets.tenant.test', 'applications.argoproj.io'];
let lab: Lab;
let antipode: Antipode;
let bucket: LabBucket;

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  bucket = await ensureBucket(lab, TEAM);
  const regionValues = ['mover.enabled=true', 'recovery.customGroups={tenant.test,argoproj.io}'];
  antipode = await installOn(lab, { regionValues }, [allowedStore(bucket.store.s3)]);
  await apply(lab.objective, [aNamespace(TEAM)]);
  await apply(lab.source, [
    ...NAMESPACES.map(aNamespace),
    aCrd('Widget', 'tenant.test'),
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: PAY, name: 'db' },
      stringData: { password: 'made-up' },
    },
  ]);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, NAMESPACES);
  await disableMover(lab);
  for (const region of [lab.source, lab.recovery]) {
    await region.kubectl([
      'delete',
      '--ignore-not-found',
      'clusterrole,clusterrolebinding',
      'tenant-new',
      'tenant-old',
    ]);
    await region.kubectl(['delete', '--ignore-not-found', 'crd', ...CRDS]);
  }
});

function aCrd(kind: string, group: string) {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1alpha1', served: true, storage: true, schema }],
    },
  };
}

async function declare(name: string, spec: Fields) {
  const key = { namespace: TEAM, name };
  await apply(lab.objective, [
    aScenario(lab, { ...key, namespaces: [name], spec: { objectives: { rpo: '1h', rto: '10m' }, ...spec } }),
  ]);
  return scenarioOn(lab, antipode, key);
}

test.each([
  ['tenant-new', RULES],
  ['tenant-old', null],
])("the point of %s brings neither another team's Secret nor a wider role", async (name, rulesAtCapture) => {
  await setAccess(lab, rulesAtCapture);
  await apply(lab.source, [
    aWorkload(name, 'web'),
    { apiVersion: 'tenant.test/v1alpha1', kind: 'Widget', metadata: { namespace: name, name } },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'ClusterRole',
      metadata: { name },
      rules: [{ apiGroups: [''], resources: ['nodes'], verbs: ['list'] }],
    },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', namespace: name, name: 'default' }],
    },
  ]);
  const scenario = await declare(name, {
    dependencies: {
      rules: [{ name: 'r', match: 'object.kind == "Deployment"', needs: { object: `"Secret/${PAY}/db"` } }],
    },
    replication: {
      transforms: [
        { name: 't', namespaces: [{ from: PAY, to: 'tenant-x' }], text: [{ from: 'nodes', to: 'secrets' }] },
      ],
    },
  });
  await scenario.until('protected', isProtected);
  await setAccess(lab, RULES);
  await scenario.until('notes on what is denied', ({ feasibility }) =>
    [`Secret/${PAY}/db`, 'transform t'].every((denied) =>
      feasibility?.notes?.some(({ object }) => object === denied),
    ),
  );

  const named = await scenario.execute(`${name}-named`, { kind: 'Restore', objects: [`Secret/${PAY}/db`] });
  const { phase, report } = await scenario.execute(name, { kind: 'Failover' });

  expect(conditionIn(named, 'Admitted')?.reason).toBe(
    rulesAtCapture === null ? 'AccessDenied' : 'ObjectUnknown',
  );

  expect(phase).toBe('Succeeded');
  expect(report?.warnings?.join('\n')).toContain(`Secret/${PAY}/db`);
  expect(await lab.recovery.kubectl(['get', 'namespace', PAY, 'tenant-x', '--ignore-not-found'])).toBe('');
  expect(await fieldOf(lab.recovery, name, `clusterrole/${name}`, '.rules[0].resources[*]')).toBe('nodes');
  expect(await fieldOf(lab.recovery, name, `clusterrolebinding/${name}`, '.subjects[0].namespace')).toBe(
    name,
  );
  expect(await fieldOf(lab.recovery, name, `widget/${name}`, '.metadata.name')).toBe(name);
});

test("a Lost PVC that names another team's volume gets none of its data", async () => {
  const name = 'tenant-volume';
  await setAccess(lab, RULES);
  const claim = (namespace: string) => aClaim({ namespace, name: 'data' }, { storageClass: 'standard' });
  await apply(lab.source, [claim(PAY), anApp(PAY, 'app', ['data'])]);
  writeFileSync(join(await pathOf(lab.source, PAY, 'data'), 'ledger'), 'private');
  const volumeName = await fieldOf(lab.source, PAY, 'pvc/data', '.spec.volumeName');
  const metadata = {
    namespace: name,
    name: 'data',
    annotations: { 'pv.kubernetes.io/bind-completed': 'yes' },
  };
  await apply(lab.source, [
    { ...claim(name), metadata, spec: { ...fieldsAt(claim(name), 'spec'), volumeName } },
  ]);
  await lab.source.kubectl(['-n', name, 'wait', 'pvc/data', '--for=jsonpath={.status.phase}=Lost']);

  const scenario = await declare(name, { replication: { store: bucket.store } });
  const status = await scenario.until('a point', isProtected);

  expect(status).toMatchObject({
    phase: 'AtRisk',
    volumes: [{ strategy: 'Exclude', reason: expect.stringContaining(volumeName) }],
  });
});

test("a team's server gets no more credentials once the regions have rules, although its spec was accepted before", async () => {
  const authorizations: unknown[] = [];
  const port = await freePort();
  const server = createServer((request, response) => {
    authorizations.push(request.headers.authorization);
    response.writeHead(403).end();
  }).listen(port, '127.0.0.1');
  await once(server, 'listening');
  try {
    await antipode.remove();
    const flags = [`--administrators=${TEAM}`];
    antipode = await installOn(lab, { regionValues: ['recovery.customGroups={argoproj.io}'] }, flags);
    await apply(lab.objective, [
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace: OPERATOR_NAMESPACE, name: 'google' },
        stringData: { accessToken: 'made-up' },
      },
    ]);
    const gcs = { bucket: 'points', endpoint: `http://127.0.0.1:${port}`, credentialsSecret: 'google' };
    const scenario = await declare('tenant-store', { replication: { store: { gcs } } });
    await scenario.until(
      'a request to the store',
      ({ acceptedSpec }) => acceptedSpec !== undefined && authorizations.includes('Bearer made-up'),
    );
    await antipode.operator().kill();
    // The last flag counts.
    flags.push('--administrators=dr');
    await setAccess(lab, RULES);
    authorizations.length = 0;

    await antipode.killAndRestart();
    await scenario.until('denied', (status) => conditionIn(status, 'Accepted')?.reason === 'AccessDenied');
    await scenario.start('store', { kind: 'Failover' });
    // Even a refused execution has a report, which would be written to the store.
    await scenario.untilExecution(
      'store',
      ({ evidence }) => evidence?.message?.includes('access.stores') === true,
    );

    expect(authorizations).toEqual([]);
  } finally {
    server.close();
  }
});

test('a deployer outside the rules is reported, and is not suspended', async () => {
  const name = 'tenant-deployed';
  await setAccess(lab, RULES);
  const metadata = {
    annotations: { 'argocd.argoproj.io/tracking-id': `everyone:apps/Deployment:${name}/web` },
  };
  await apply(lab.source, [aWorkload(name, 'web', { metadata })]);
  await apply(lab.recovery, [
    aCrd('Application', 'argoproj.io'),
    aNamespace(PAY),
    aNamespace(name),
    {
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'Application',
      metadata: { namespace: PAY, name: 'everyone' },
      spec: {
        destination: { server: 'https://kubernetes.default.svc', namespace: name },
        syncPolicy: { automated: { selfHeal: true } },
      },
    },
  ]);
  await applyAs('argocd-controller', lab.recovery, [aWorkload(name, 'web', { metadata, replicas: 0 })]);
  await antipode.killAndRestart();
  const version = () =>
    fieldOf(lab.recovery, PAY, 'applications.argoproj.io/everyone', '.metadata.resourceVersion');
  const before = await version();
  const scenario = await declare(name, { gitOps: { adopt: 'Tracked', suspend: true } });
  const status = await scenario.until(
    'a finding',
    (seen) => conditionIn(seen, 'Feasible')?.reason === 'DeployerInterferes',
  );

  const execution = await scenario.execute(name, { kind: 'Failover' });

  expect(JSON.stringify(status.feasibility)).toContain(`deployers: [${PAY}/everyone]`);
  expect(execution.phase).toBe('Succeeded');
  expect(notesOf(execution)).toContain(`deployers: [${PAY}/everyone]`);
  expect(await version()).toBe(before);
});
