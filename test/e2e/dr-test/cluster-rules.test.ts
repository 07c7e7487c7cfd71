/** Tests that a DR test follows the recovery cluster's namespace policy, and hides its objects from Argo CD. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, apply, installOn } from '../support/antipode.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';

const NAME = 'cluster-rules';
const ADMISSION = 'admissionregistration.k8s.io/v1';
const TRACKING_LABEL = 'argocd.argoproj.io/instance';
let lab: Lab;
let antipode: Antipode;
let app: SmallApp;

/** Rejects the new objects in this file's test namespaces, or those namespaces, unless the expression holds. */
const aPolicy = (resource: string, field: 'name' | 'namespace', expression: string) => {
  const metadata = { name: `${NAME}-${resource}`, labels: { test: NAME } };
  const spec = {
    matchConstraints: {
      resourceRules: [
        { apiGroups: [''], apiVersions: ['v1'], resources: [resource], operations: ['CREATE'] },
      ],
    },
    matchConditions: [{ name: 'this-file', expression: `object.metadata.${field}.endsWith('-${NAME}')` }],
    validations: [{ expression }],
  };
  return [
    { apiVersion: ADMISSION, kind: 'ValidatingAdmissionPolicy', metadata, spec },
    {
      apiVersion: ADMISSION,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: metadata.name, validationActions: ['Deny'] },
    },
  ];
};

beforeAll(async () => {
  lab = await getLab();
  await apply(lab.recovery, [
    ...aPolicy('namespaces', 'name', "'cost-centre' in object.metadata.labels"),
    // Stands in for Argo CD, which would prune the object instead.
    ...aPolicy('services', 'namespace', `!('${TRACKING_LABEL}' in object.metadata.labels)`),
  ]);
  antipode = await installOn(lab, { regionValues: ['recovery.tests=true'] });
  app = smallApp(lab, antipode, NAME);
  await app.deploy(lab.source);
  await lab.source.kubectl(['label', 'namespace', NAME, 'cost-centre=4711']);
  await lab.source.kubectl(['-n', NAME, 'label', 'service/web', `${TRACKING_LABEL}=shop`]);
  await app.declare({ verification: { withoutIsolation: true } });
  await app.newestPoint();
  await waitFor({ what: 'the namespace policy to be enforced', seconds: 60 }, async () => {
    const answer = await lab.recovery
      .kubectl(['create', 'namespace', `a-${NAME}`, '--dry-run=server'])
      .catch(String);
    return answer.includes('cost-centre') || undefined;
  });
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAME]);
  await lab.recovery.kubectl([
    'delete',
    'validatingadmissionpolicy,validatingadmissionpolicybinding',
    '-l',
    `test=${NAME}`,
  ]);
});

test('a test whose namespace is rejected fails, and names the setting', async () => {
  expect(await app.execute('rejected', { kind: 'Test' })).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('spec.verification.copyFromNamespace'),
  });
});

test('with that setting it passes, and its objects have no tracking label', async () => {
  await app.declare({ verification: { withoutIsolation: true, copyFromNamespace: ['cost-centre'] } });
  await app.until(
    'has accepted the edit',
    ({ acceptedSpec }) => acceptedSpec?.verification.copyFromNamespace !== undefined,
  );

  const { phase, message } = await app.execute('accepted', { kind: 'Test' });

  expect(phase, message).toBe('Succeeded');
});
