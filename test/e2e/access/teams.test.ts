/** Tests `spec.access` of regions with two teams, each with RBAC permissions in only its own namespace. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readOwn } from '../../../hack/harness/read.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { DEFAULT_ADMINISTRATORS } from '../../../src/domain/records/access/grant.ts';
import { getLab } from '../lab.ts';
import { setAccess } from '../support/access.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aRegionHealth,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
  type SeenCondition,
  untilScenario,
} from '../support/antipode.ts';

/** Each name is the team's namespace in the objective cluster, and its application's namespace in the regions. */
const TEAMS = ['access-shop', 'access-pay'] as const;
const [SHOP, PAY] = TEAMS;
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, {}, [`--administrators=${DEFAULT_ADMINISTRATORS.join(',')}`]);
  const secret = (namespace: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: 'key' },
    stringData: { key: `of ${namespace}` },
  });
  await apply(lab.source, [...TEAMS.map(aNamespace), ...TEAMS.map(secret)]);
  await apply(lab.objective, [...TEAMS.map(aNamespace), ...TEAMS.flatMap(rbacIn)]);
  await declareRegions(TEAMS);
  for (const team of TEAMS) {
    await applyAs(team, aScenario(lab, { namespace: team, name: 'own', namespaces: [team] }));
    await untilScenario(lab, antipode, { namespace: team, name: 'own' }, 'is protected', isProtected);
  }
});

afterAll(async () => {
  await antipode?.remove();
  for (const cluster of [lab.source, lab.recovery, lab.objective])
    await cluster.kubectl(['delete', 'namespace', ...TEAMS, '--ignore-not-found', '--wait=false']);
});

/** Allows each team everything in its own namespace, except hooks and patches. */
async function declareRegions(teams: readonly string[]): Promise<void> {
  const access = teams.map((team) => ({ scenariosIn: [team], namespaces: [team], into: [team] }));
  const restricted = [lab.source, lab.recovery].map((cluster) => {
    const region = aRegionHealth(cluster);
    return { ...region, spec: { ...(region['spec'] as Fields), access } };
  });
  await apply(lab.objective, restricted);
}

/** RBAC permissions for a team's developer, who may manage only scenarios and executions in that namespace. */
const rbacIn = (namespace: string): readonly Fields[] => [
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    metadata: { namespace, name: 'scenarios' },
    rules: [{ apiGroups: ['antipode.dev'], resources: ['drscenarios', 'drexecutions'], verbs: ['*'] }],
  },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace, name: 'scenarios' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'scenarios' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: `dev-of-${namespace}` }],
  },
];

const applyAs = (team: string, object: Fields): Promise<string> =>
  lab.objective.kubectl(['apply', '--server-side', `--as=dev-of-${team}`, '-f', '-'], {
    input: JSON.stringify(object),
  });

const accepted = async (namespace: string, name: string): Promise<SeenCondition> =>
  waitFor({ what: `the Accepted condition of ${namespace}/${name}`, seconds: 60 }, async () => {
    const text = await readOwn(lab.objective, 'drscenarios', namespace, name);
    const { status }: { status?: Fields } = JSON.parse(text);
    return status === undefined ? undefined : conditionIn(status, 'Accepted');
  });

describe('a team', () => {
  test.each<[string, { namespaces?: string[]; replication?: Fields }]>([
    ['protect the namespace access-pay', { namespaces: [PAY] }],
    [
      'restore into the namespace access-pay',
      { replication: { transforms: [{ name: 'away', namespaces: [{ from: SHOP, to: PAY }] }] } },
    ],
    [
      'patch objects with transforms',
      {
        replication: {
          transforms: [
            {
              name: 'more',
              match: "object.kind == 'ClusterRole'",
              patch: [
                { op: 'add', path: '/rules/-', value: '{"apiGroups":["*"],"resources":["*"],"verbs":["*"]}' },
              ],
            },
          ],
        },
      },
    ],
    [
      'run hooks in the namespace access-shop',
      {
        replication: {
          hooks: [
            {
              name: 'look',
              when: 'BeforeCapture',
              namespace: SHOP,
              podSelector: { app: 'x' },
              command: ['env'],
            },
          ],
        },
      },
    ],
  ])(
    'may not %s, and the message names the missing rule',
    async (what, { namespaces = [SHOP], replication }) => {
      const name = what.replaceAll(/[^a-z]+/g, '-').slice(0, 40);
      const spec = replication === undefined ? {} : { replication };
      await applyAs(SHOP, aScenario(lab, { namespace: SHOP, name, namespaces, spec }));

      const { status, reason, message } = await accepted(SHOP, name);

      expect({ status, reason }).toEqual({ status: 'False', reason: 'AccessDenied' });
      expect(message).toContain(`does not allow scenarios in ${SHOP} to ${what}`);
      await lab.objective.kubectl(['-n', SHOP, 'delete', 'drs', name]);
    },
  );

  test('may not change the access rules of a region', async () => {
    const patch = JSON.stringify({ spec: { access: null } });
    const attempt = ['patch', 'rh', lab.source.name, '--type=merge', '-p', patch, `--as=dev-of-${SHOP}`];
    await expect(lab.objective.kubectl(attempt)).rejects.toThrow(/forbidden/i);
  });

  test("cannot restore another team's recovery point", async () => {
    const point = await lab.objective.kubectl([
      '-n',
      PAY,
      'get',
      'drs',
      'own',
      '-o=jsonpath={.status.recoveryPoint.name}',
    ]);
    expect(await refusalOf('theirs', { recoveryPoint: point })).toMatchObject({
      rule: 'NoVerifiedRecoveryPoint',
    });
  });
});

test("a scenario is neither captured nor restored after the region's owner revokes its access", async () => {
  await declareRegions([PAY]);

  const status = await untilScenario(
    lab,
    antipode,
    { namespace: SHOP, name: 'own' },
    'is denied',
    (seen) => conditionIn(seen, 'Accepted')?.reason === 'AccessDenied',
  );

  expect(conditionIn(status, 'Accepted')?.message).toContain(`scenariosIn: [${SHOP}], namespaces: [${SHOP}]`);
  expect(await refusalOf('now', {})).toMatchObject({ rule: 'AccessDenied' });
});

test('a region without rules admits the administrators, and copies nothing for a team', async () => {
  await setAccess(lab, null);
  const admin = { namespace: 'dr', name: 'access-admin' };
  const transforms = [{ name: 'ours', namespaces: [{ from: PAY, to: SHOP }] }];
  await apply(lab.objective, [aNamespace('dr'), aScenario(lab, { ...admin, namespaces: [SHOP] })]);
  await applyAs(
    SHOP,
    aScenario(lab, {
      namespace: SHOP,
      name: 'theirs',
      namespaces: [PAY],
      spec: { replication: { transforms } },
    }),
  );

  try {
    await untilScenario(lab, antipode, admin, 'is protected', isProtected);
    expect(await accepted(SHOP, 'theirs')).toMatchObject({
      status: 'False',
      reason: 'AccessDenied',
      message: expect.stringContaining('access.administrators'),
    });
    await refusalOf('take', { scenario: 'theirs' });
    expect(await lab.recovery.kubectl(['-n', SHOP, 'get', 'secrets', '-o=name'])).toBe('');
  } finally {
    await lab.objective.kubectl(['-n', admin.namespace, 'delete', 'drs', admin.name]);
  }
});

/** Creates an execution, waits until it is refused, and returns the reason and message of its Admitted condition. */
async function refusalOf(
  name: string,
  spec: Fields,
): Promise<{ readonly rule: string; readonly message: string }> {
  await applyAs(SHOP, {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRExecution',
    metadata: { namespace: SHOP, name },
    spec: { scenario: 'own', kind: 'Failover', reason: 'curiosity', ...spec },
  });
  return waitFor({ what: `DRExecution ${name} to be refused`, seconds: 60 }, async () => {
    const text = await readOwn(lab.objective, 'drexecutions', SHOP, name);
    const { status }: { status?: Fields } = JSON.parse(text);
    if (status?.['phase'] !== 'Refused') return undefined;
    const { reason: rule = '', message = '' } = conditionIn(status, 'Admitted') ?? {};
    return { rule, message };
  });
}
