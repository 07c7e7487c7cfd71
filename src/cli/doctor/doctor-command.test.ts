import { describe, expect, it } from 'vitest';
import { toCrd } from '../../../hack/generate/crd.ts';
import { region, run, scenario, status, type World } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';
import { fieldsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { kinds } from '../../api/v1alpha1/kinds.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { ANTIPODE_VERSION, RELEASE_SERIES } from '../../system/version.ts';
import { runCheck } from './finding.ts';

const crds = kinds.flatMap((kind): readonly KubeObject[] => {
  const generated = toCrd(kind, RELEASE_SERIES);
  if (generated.kind !== 'crd') return [];
  const established = { conditions: [{ type: 'Established', status: 'True' }] };
  return [anObject('CustomResourceDefinition', generated.name, { ...generated.crd, status: established })];
});

const lease = (renewTime: string) =>
  anObject('Lease', 'antipode-system/antipode', {
    metadata: { resourceVersion: '7' },
    spec: { holderIdentity: 'antipode-7c9', leaseDurationSeconds: 15, renewTime },
  });

const operator = (version: string, args = ['--notify=[]']) =>
  anObject('Deployment', 'antipode-system/antipode', {
    metadata: { labels: { 'helm.sh/chart': 'antipode-0.2.0', 'app.kubernetes.io/version': version } },
    spec: { template: { spec: { containers: [{ args }] } } },
  });

const condition = (type: string, state: string, reason: string, message = `words of ${reason}`) => ({
  type,
  status: state,
  reason,
  message,
  lastTransitionTime: '2026-03-01T12:00:00Z',
});
const checkedRegion = (name: string, ...conditions: readonly object[]) => ({
  ...region(name),
  status: {
    verdict: 'Healthy',
    conditions: conditions.length > 0 ? conditions : [condition('Reachable', 'True', 'ControlPlaneAnswers')],
  },
});

const NOW = '2026-03-01T12:02:00Z';
const RENEWED = '2026-03-01T12:01:58.000000Z';
const installation = [
  ...crds,
  lease(RENEWED),
  operator(ANTIPODE_VERSION),
  checkedRegion('eu-west'),
  scenario(),
];
const runDoctor = (objective: readonly KubeObject[], options: World['options'] = {}, ...args: string[]) =>
  run(['doctor', ...args], { objective, options: { time: NOW, ...options } });
const without = (kind: string) => installation.filter((object) => object.kind !== kind);

describe('antipode doctor', () => {
  it('prints a line for each passed check, and writes nothing', async () => {
    const { code, stdout, stderr, objective } = await runDoctor(installation);

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout.replaceAll(ANTIPODE_VERSION, 'X')).toMatchInlineSnapshot(`
      "ok     versions: CLI X, operator X, Kubernetes v1.35.0
      ok     definitions: 5 CRDs match this version
      ok     operator: antipode-7c9 is the leader
      ok     clocks: the local clock matches that of the API server
      warn   recovery key: none is installed, so no recovery point is captured until the operator can create one
             fix:   antipode key create recovery.key
      ok     region eu-west: Healthy; the API server is reachable and the credentials are valid
      ok     scenarios: 1 scenario without findings
      "
    `);
    expect(objective.writes).toEqual([]);
  });

  it('does not pass a region whose status no operator updates', async () => {
    const { stdout } = await runDoctor(without('Lease'));

    expect(stdout).toMatch(/^\? +region eu-west: /m);
  });

  const [first, ...others] = crds;
  const older = first && JSON.parse(JSON.stringify(first).replace('antipode.dev/series', 'other'));

  it.each<[string, readonly KubeObject[], string, string]>([
    [
      'a CRD is missing',
      installation.filter((object) => object !== first),
      'regionhealths.antipode.dev is not installed',
      "upgrade the operator's Helm chart",
    ],
    [
      'a CRD is outdated',
      [...without('CustomResourceDefinition'), ...others, older],
      'is from Antipode 0.5 or earlier',
      "upgrade the operator's Helm chart",
    ],
    [
      'no operator has ever run',
      without('Lease'),
      'no operator holds the leader lease in namespace',
      '--operator-namespace',
    ],
    [
      'the operator is gone',
      [...without('Lease'), lease('2026-03-01T11:00:00Z')],
      'has not renewed its lease for 1h2m',
      "the operator's log",
    ],
    [
      'no operator has worked on a scenario',
      [...without('DRScenario'), scenario({ status: {} })],
      'no recovery point',
      'kubectl dr status shop',
    ],
    ['there are no regions', without('RegionHealth'), 'there is no RegionHealth', 'region add'],
    [
      'a region is unreachable',
      [...installation, checkedRegion('eu-north', condition('Reachable', 'False', 'NoAnswer'))],
      'region eu-north: Reachable: words of NoAnswer',
      'restore the API server',
    ],
    [
      'credentials expire soon',
      [
        ...installation,
        checkedRegion('eu-north', condition('CredentialsCurrent', 'False', 'CredentialsExpireSoon')),
      ],
      'words of CredentialsExpireSoon',
      'region add',
    ],
    [
      'a scenario is not feasible',
      [
        ...without('DRScenario'),
        scenario({
          status: {
            ...status,
            conditions: [condition('Feasible', 'False', 'RTOTooShort')],
            feasibility: {
              findings: [{ object: 'a', reason: 'RTOTooShort', message: 'm', remedy: 'allow 12m' }],
            },
          },
        }),
      ],
      'scenario dr/shop: words of RTOTooShort',
      'fix:   allow 12m',
    ],
  ])('exits with 1 and suggests a fix when %s', async (_, objective, message, remedy) => {
    const { code, stdout } = await runDoctor(objective);

    expect(code).toBe(1);
    expect(stdout).toContain(message);
    expect(stdout).toContain(remedy);
  });

  it('compares clocks', async () => {
    const { code, stdout } = await runDoctor(installation, { time: '2026-03-01T12:00:00Z' });

    expect(code).toBe(1);
    expect(stdout).toContain('clocks: the local clock is 2m ahead of that of the API server');
  });

  it('warns if the operator has a different version', async () => {
    const { code, stdout } = await runDoctor([...without('Deployment'), operator('9.9.9')]);

    expect(code).toBe(0);
    expect(stdout).toMatch(/^warn .*operator 9\.9\.9/m);
  });

  const alerts = anObject('PrometheusRule', 'antipode-system/antipode', {
    apiVersion: 'monitoring.coreos.com/v1',
    metadata: { labels: { 'helm.sh/chart': 'antipode-0.2.0' } },
  });
  const notify = [{ name: 'chat', webhook: { url: 'https://chat.example/hook' } }];
  const own = scenario();

  it.each<[string, readonly KubeObject[], boolean]>([
    ['nothing reports failures', [own], true],
    ["the chart's alerts are installed", [own, alerts], false],
    ['the scenario has its own receiver', [{ ...own, spec: { ...fieldsAt(own, 'spec'), notify } }], false],
  ])('checks an operator without receivers if %s', async (_, objects, isWarned) => {
    const rest = without('Deployment').filter(({ kind }) => kind !== 'DRScenario');

    const { code, stdout } = await runDoctor([...rest, operator(ANTIPODE_VERSION, []), ...objects]);

    expect(code).toBe(0);
    expect(stdout.includes('warn   notifications: no receiver is told about the failures of dr/shop')).toBe(
      isWarned,
    );
  });

  it('does not pass a comparison that lacks its other side', async () => {
    const { stdout } = await run(['doctor'], { objective: without('Deployment') });

    expect(stdout).toMatch(/^\? +versions/m);
    expect(stdout).toMatch(/^\? +clocks/m);
  });

  it('fails a check whose request failed', async () => {
    const error = new KubeError('Unavailable', 'etcd is down', { cluster: 'objective' });

    expect(await runCheck('operator', () => Promise.reject(error))).toMatchObject([{ state: 'Wrong' }]);
  });

  it('continues past forbidden resources, and reports the missing RBAC permission', async () => {
    const { code, stdout } = await runDoctor(installation, { forbidden: ['Lease', 'RegionHealth'] });

    expect(code).toBe(0);
    expect(stdout).toMatch(/^\? .*may not read leases\n.*ask a cluster administrator/m);
    expect(stdout).toMatch(/^\? .*may not read regionhealths/m);
  });

  it('redacts credentials, so that its output can be pasted into a ticket', async () => {
    const message = 'https://me:hunter2@api.example/x?token=hunter2 refuses eyJhbGciOi.eyJzdWIi.c2ln';
    const objective = [
      ...installation,
      checkedRegion('eu-north', condition('Reachable', 'False', 'NoAnswer', message)),
    ];

    const { stdout } = await runDoctor(objective, {}, '-o', 'json');

    const { findings } = JSON.parse(stdout);
    expect(findings).toContainEqual(
      expect.objectContaining({ message: 'Reachable: https://api.example/x?… refuses …' }),
    );
    expect(stdout).not.toMatch(/hunter2|eyJ/);
  });
});
