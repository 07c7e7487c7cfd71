import { describe, expect, it } from 'vitest';
import { region, run, scenario, status, type World } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';
import { toCrd } from '../../api/crd.ts';
import type { KubeObject } from '../../api/object.ts';
import { kinds } from '../../api/v1alpha1/kinds.ts';
import { ANTIPODE_VERSION } from '../../version.ts';

const definitions = kinds.flatMap((kind): readonly KubeObject[] => {
  const made = toCrd(kind);
  if (made.kind !== 'crd') return [];
  const established = { conditions: [{ type: 'Established', status: 'True' }] };
  return [anObject('CustomResourceDefinition', made.name, { ...made.crd, status: established })];
});

const lease = (renewTime: string) =>
  anObject('Lease', 'antipode-system/antipode', {
    metadata: { resourceVersion: '7' },
    spec: { holderIdentity: 'antipode-7c9', leaseDurationSeconds: 15, renewTime },
  });

const operator = (version: string) =>
  anObject('Deployment', 'antipode-system/antipode', {
    metadata: { labels: { 'helm.sh/chart': 'antipode-0.2.0', 'app.kubernetes.io/version': version } },
  });

const condition = (type: string, state: string, reason: string, message = `words of ${reason}`) => ({
  type,
  status: state,
  reason,
  message,
  lastTransitionTime: '2026-03-01T12:00:00Z',
});
const reached = (name: string, ...conditions: readonly object[]) => ({
  ...region(name),
  status: {
    verdict: 'Healthy',
    conditions: conditions.length > 0 ? conditions : [condition('Reachable', 'True', 'ControlPlaneAnswers')],
  },
});

const NOW = '2026-03-01T12:02:00Z';
const RENEWED = '2026-03-01T12:01:58.000000Z';
const installation = [
  ...definitions,
  lease(RENEWED),
  operator(ANTIPODE_VERSION),
  reached('eu-west'),
  scenario(),
];
const examine = (objective: readonly KubeObject[], options: World['options'] = {}, ...args: string[]) =>
  run(['doctor', ...args], { objective, options: { time: NOW, ...options } });
const without = (kind: string) => installation.filter((object) => object.kind !== kind);

describe('antipode doctor', () => {
  it('has a line for each thing that is well, and stores nothing', async () => {
    const { code, stdout, stderr, objective } = await examine(installation);

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout.replaceAll(ANTIPODE_VERSION, 'X')).toMatchInlineSnapshot(`
      "ok     versions: command line X, operator X, Kubernetes v1.35.0
      ok     definitions: 4 kinds as this version has them
      ok     operator: antipode-7c9 leads
      ok     clocks: ours and that of the API server agree
      ok     region eu-west: Healthy, reached with credentials that last
      ok     scenarios: 1 scenario without anything to say
      "
    `);
    expect(objective.writes).toEqual([]);
  });

  const [first, ...others] = definitions;
  const older = first && JSON.parse(JSON.stringify(first).replaceAll('"probeTimeout"', '"laterField"'));

  it.each<[string, readonly KubeObject[], string, string]>([
    [
      'a definition is missing',
      installation.filter((object) => object !== first),
      'regionhealths.antipode.dev is not installed',
      'upgrade the chart',
    ],
    [
      'a definition is old',
      [...without('CustomResourceDefinition'), ...others, older],
      'earlier version: it lacks spec.probeTimeout',
      'upgrade the chart',
    ],
    ['no operator was ever there', without('Lease'), 'none leads in namespace', '--operator-namespace'],
    [
      'the operator is gone',
      [...without('Lease'), lease('2026-03-01T11:00:00Z')],
      'has not renewed its lease for 1h2m',
      'log of the operator',
    ],
    ['there are no regions', without('RegionHealth'), 'there is no RegionHealth', 'declare'],
    [
      'a region does not answer',
      [...installation, reached('eu-north', condition('Reachable', 'False', 'NoAnswer'))],
      'region eu-north: Reachable: words of NoAnswer',
      'bring the API server back',
    ],
    [
      'credentials end soon',
      [
        ...installation,
        reached('eu-north', condition('CredentialsCurrent', 'False', 'CredentialsExpireSoon')),
      ],
      'words of CredentialsExpireSoon',
      'make a new kubeconfig',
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
      'scenario dr/shop: Feasible: words of RTOTooShort',
      'to do: allow 12m',
    ],
  ])('exits with 1 and says what to do, when %s', async (_, objective, message, remedy) => {
    const { code, stdout } = await examine(objective);

    expect(code).toBe(1);
    expect(stdout).toContain(message);
    expect(stdout).toContain(remedy);
  });

  it('compares clocks', async () => {
    const { code, stdout } = await examine(installation, { time: '2026-03-01T12:00:00Z' });

    expect(code).toBe(1);
    expect(stdout).toContain('clocks: ours is 2m ahead of that of the API server');
  });

  it('names the version that another operator has', async () => {
    const { code, stdout } = await examine([...without('Deployment'), operator('9.9.9')]);

    expect(code).toBe(0);
    expect(stdout).toMatch(/^look .*operator 9\.9\.9/m);
  });

  it('goes on without what may not be read, and says which right is missing', async () => {
    const { code, stdout } = await examine(installation, { forbidden: ['Lease', 'RegionHealth'] });

    expect(code).toBe(0);
    expect(stdout).toMatch(/^\? .*may not read leases\n.*ask an administrator/m);
    expect(stdout).toMatch(/^\? .*may not read regionhealths/m);
  });

  it('can be pasted into a ticket', async () => {
    const told = 'https://me:hunter2@api.example/x?token=hunter2 refuses eyJhbGciOi.eyJzdWIi.c2ln';
    const objective = [
      ...installation,
      reached('eu-north', condition('Reachable', 'False', 'NoAnswer', told)),
    ];

    const { stdout } = await examine(objective, {}, '-o', 'json');

    const { findings } = JSON.parse(stdout);
    expect(findings).toContainEqual(
      expect.objectContaining({ message: 'Reachable: https://api.example/x?… refuses …' }),
    );
    expect(stdout).not.toMatch(/hunter2|eyJ/);
  });
});
