/** Tests `verification.allowEgress` under access rules, with an application whose database host is in a Secret. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { objectsIn, removeFromRegions } from '../moves/support.ts';
import { setAccess } from '../support/access.ts';
import { type Antipode, aNamespace, apply, installOn } from '../support/antipode.ts';
import { SCENARIOS, type SmallApp, smallApp } from '../support/small-app.ts';

const [NAME, VAULT] = ['egress', 'egress-vault'];
const ENTRIES = [
  { service: `${VAULT}/vault`, port: 443 },
  { cidr: '192.0.2.0/24', port: 5432 },
];
let lab: Lab;
let antipode: Antipode;
let app: SmallApp;

const grant = (testEgress: readonly string[]) =>
  setAccess(lab, [{ scenariosIn: [SCENARIOS], namespaces: ['*'], into: ['*'], testEgress }]);

async function accept(allowEgress: readonly Fields[]) {
  await app.declare({ verification: { allowEgress } });
  await app.until(
    'accepts the list',
    ({ acceptedSpec }) => acceptedSpec?.verification.allowEgress?.length === allowEgress.length,
  );
  await app.untilReplicatedFrom(lab.source);
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['recovery.tests=true'] });
  app = smallApp(lab, antipode, NAME);
  const [metadata, labels] = [{ namespace: NAME, name: 'blog' }, { app: 'blog' }];
  const containers = [{ name: 'blog', image: 'blog', envFrom: [{ secretRef: { name: 'blog' } }] }];
  await app.deploy(lab.source, [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: { DATABASE_URL: 'sql://blog:hunter2@web:80/blog' },
    },
    // minReadySeconds keeps the test's namespace long enough to read its policies.
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        minReadySeconds: 10,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers } },
      },
    },
  ]);
  await lab.source.kubectl(['-n', NAME, 'rollout', 'status', 'deployment/blog']);
  const spec = { selector: { app: 'vault' }, ports: [{ port: 443, targetPort: 8200 }] };
  await apply(lab.recovery, [
    aNamespace(VAULT),
    { apiVersion: 'v1', kind: 'Service', metadata: { namespace: VAULT, name: 'vault' }, spec },
  ]);
});

afterAll(async () => {
  await setAccess(lab, null);
  await antipode?.remove();
  await removeFromRegions(lab, [NAME, VAULT]);
});

test('a destination that the region does not allow is refused with the missing rule', async () => {
  await grant([`${VAULT}/*`]);
  await app.declare({ verification: { allowEgress: ENTRIES } });

  expect((await app.untilReason('Accepted', 'AccessDenied'))?.message).toContain(
    'testEgress: [192.0.2.0/24]',
  );
});

test('a DR test opens the listed destinations, and waits for the Service that a Secret names', async () => {
  await grant([`${VAULT}/*`, '192.0.2.0/24', '*.test']);
  await accept(ENTRIES);
  await app.start('egress', { kind: 'Test' });
  const { plan } = await app.untilExecution('egress', ({ steps }) => steps?.[0]?.phase === 'Succeeded');
  const namespace = `drill-${plan?.drill?.id}-${NAME}`;
  const policies = await objectsIn(lab.recovery, 'networkpolicies', [namespace]);
  const status = await app.untilExecution('egress');

  expect(policies.at(-1)?.['spec']).toMatchObject({
    egress: [
      { to: [{ podSelector: { matchLabels: { app: 'vault' } } }], ports: [{ port: 8200 }] },
      { to: [{ ipBlock: { cidr: '192.0.2.0/24' } }], ports: [{ port: 5432 }] },
    ],
  });
  expect(status.phase).toBe('Succeeded');
  expect(JSON.stringify(status.report)).toContain(`${VAULT}/vault`);
  const blog = status.steps?.find(({ id }) => id === `restore/Deployment.apps/${namespace}/blog`);
  expect(blog?.needs).toContain(`restore/Deployment.apps/${namespace}/web`);
  expect(JSON.stringify(status) + (await antipode.log())).not.toContain('hunter2');
});

test('a host that does not resolve fails the test with its entry', async () => {
  await accept([...ENTRIES, { host: 'vault.test', port: 443 }]);

  expect(await app.execute('egress-unresolved', { kind: 'Test' })).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('allowEgress[2]'),
  });
});
