/** Tests that the Feasible condition reports the object, cause and remedy of a problem, against real API servers. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { at, numberAt } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, conditionIn, installOn } from '../support/antipode.ts';
import { changeQuota, namespaceWithQuota } from '../support/quota.ts';
import {
  aConfigMap,
  aDeployment,
  type FeasibilityScenarios,
  feasibilityScenarios,
  findingsOf,
} from './support.ts';
import { denyConfigMaps } from './webhook.ts';

const NAMESPACE = 'feasibility-dr';
let lab: Lab;
let antipode: Antipode;
let scenarios: FeasibilityScenarios;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  scenarios = feasibilityScenarios(lab, antipode, NAMESPACE);
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
});

afterAll(() => antipode?.remove());

describe('a scenario is', () => {
  it('feasible although its namespace does not exist in the recovery cluster', async () => {
    const name = 'feasible';
    await apply(lab.source, [
      aNamespace(name),
      aConfigMap(name, 'settings'),
      aDeployment(name, 'web', '10m'),
    ]);
    // These objectives can be met even on a busy machine.
    await scenarios.declare(name, { objectives: { rpo: '2m', rto: '2m' } });

    const status = await scenarios.untilReason(name, 'Feasible');

    const message = conditionIn(status, 'Feasible')?.message;
    expect(message).not.toContain('skipped');
    expect(message).toContain('predicted RTO');
    expect(numberAt(status, 'feasibility', 'accepted')).toBeGreaterThanOrEqual(2);
    expect(findingsOf(status)).toEqual([]);
    expect(at(status, 'rto', 'basis')).toBe('prior');
    expect(numberAt(status, 'rto', 'predictedP95Millis')).toBeGreaterThan(
      numberAt(status, 'rto', 'predictedP50Millis') ?? Number.NaN,
    );
    // The dry run leaves nothing behind.
    await expect
      .poll(() => lab.recovery.kubectl(['get', 'namespaces', '-o', 'name']), { timeout: 120_000 })
      .not.toContain(`namespace/${name}`);
  });

  it('not feasible while a quota is exhausted, and feasible once it is raised', async () => {
    const name = 'tight-quota';
    const quota = { namespace: name, name: 'tight', resource: 'configmaps' } as const;
    await namespaceWithQuota(lab.recovery, { ...quota, most: 1 });
    await apply(lab.source, [aNamespace(name), aConfigMap(name, 'settings')]);
    await scenarios.declare(name);

    const status = await scenarios.untilReason(name, 'RecoveryRefuses');

    expect(findingsOf(status)).toContainEqual({
      object: `ConfigMap/${name}/settings`,
      reason: 'RecoveryRefuses',
      message: expect.stringContaining('exceeded quota: tight'),
      remedy: expect.stringContaining('raise or remove the ResourceQuota'),
    });
    await expect(lab.recovery.kubectl(['-n', name, 'get', 'configmap', 'settings'])).rejects.toThrow(
      'NotFound',
    );

    // A spec change triggers a new dry run immediately.
    await changeQuota(lab.recovery, { ...quota, most: 5 });
    await scenarios.declare(name, { objectives: { rpo: '21s', rto: '2m' } });
    await scenarios.untilReason(name, 'Feasible');
  });

  it('not feasible when objects fit a quota individually but not together', async () => {
    const name = 'narrow-quota';
    const quota = { namespace: name, name: 'narrow', resource: 'configmaps', most: 2 } as const;
    await namespaceWithQuota(lab.recovery, quota);
    await apply(lab.source, [aNamespace(name), aConfigMap(name, 'one'), aConfigMap(name, 'two')]);
    await scenarios.declare(name);

    const status = await scenarios.untilReason(name, 'RecoveryTooSmall');

    expect(findingsOf(status)).toContainEqual({
      object: `ResourceQuota/${name}/narrow`,
      reason: 'RecoveryTooSmall',
      message: expect.stringContaining('has only 1 of configmaps left'),
      remedy: expect.stringContaining('raise'),
    });
  });

  it('not feasible when the StorageClass of a PVC is missing, even before its namespace exists', async () => {
    const name = 'no-class';
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data', namespace: name },
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'made-nowhere',
        resources: { requests: { storage: '1Mi' } },
      },
    };
    await apply(lab.source, [aNamespace(name), claim]);
    await scenarios.declare(name);

    const status = await scenarios.untilReason(name, 'RecoveryRefuses');

    expect(findingsOf(status)).toContainEqual({
      object: `PersistentVolumeClaim/${name}/data`,
      reason: 'RecoveryRefuses',
      message: expect.stringContaining('StorageClass made-nowhere, which eu-north does not have'),
      remedy: expect.stringContaining('create the StorageClass made-nowhere'),
    });
  });

  it('not feasible when no node of the recovery region is large enough', async () => {
    const name = 'no-room';
    await apply(lab.source, [aNamespace(name), aDeployment(name, 'giant', '400')]);
    await scenarios.declare(name);

    const status = await scenarios.untilReason(name, 'RecoveryTooSmall');

    expect(findingsOf(status)).toContainEqual({
      object: `Deployment.apps/${name}/giant`,
      reason: 'RecoveryTooSmall',
      message: expect.stringMatching(/2 of 2 pods \(each requesting 400 cpu\) .*the largest has 16 cpu/),
      remedy: expect.stringContaining('larger nodes'),
    });
  });

  it('not feasible when a webhook denies an object, and the webhook receives only dry-run requests', async () => {
    const name = 'denied';
    await apply(lab.recovery, [aNamespace(name)]);
    const webhook = await denyConfigMaps(lab.recovery, name, 'no settings on a Friday');
    onTestFinished(() => webhook.remove());
    await apply(lab.source, [aNamespace(name), aConfigMap(name, 'settings')]);
    await scenarios.declare(name);

    const status = await scenarios.untilReason(name, 'RecoveryRefuses');

    expect(findingsOf(status)).toContainEqual({
      object: `ConfigMap/${name}/settings`,
      reason: 'RecoveryRefuses',
      message: expect.stringContaining('no settings on a Friday'),
      remedy: expect.stringContaining('adjust or remove the policy or webhook'),
    });
    const own = webhook.asked.filter((asked) => asked.startsWith('ConfigMap/settings'));
    expect(own).not.toEqual([]);
    expect(own.filter((asked) => !asked.endsWith(' dry-run'))).toEqual([]);
  });

  it('not feasible when PodSecurity rejects the Pods but not their Deployment', async () => {
    const name = 'restricted';
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await apply(lab.recovery, [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } }]);
    await apply(lab.source, [aNamespace(name), aDeployment(name, 'web', '10m')]);
    await scenarios.declare(name);

    const status = await scenarios.untilReason(name, 'RecoveryRefuses');

    expect(findingsOf(status)).toContainEqual(
      expect.objectContaining({
        object: `Deployment.apps/${name}/web`,
        message: expect.stringContaining('PodSecurity'),
      }),
    );
  });

  it('not feasible with an RPO shorter than its captures, and reports an achievable RPO', async () => {
    const name = 'hasty';
    await apply(lab.source, [aNamespace(name), aConfigMap(name, 'settings')]);
    await scenarios.declare(name, { objectives: { rpo: '1s', rto: '2m' } });

    const status = await scenarios.untilReason(name, 'RPOTooShort');

    expect(conditionIn(status, 'Feasible')?.message).toMatch(
      /an RPO of 1s is shorter than .*allow \d+s or more/,
    );
    // The finding does not stop captures, which run as often as possible.
    await scenarios.untilCaptured(name, 'RPOTooShort');
  });

  it('of unknown feasibility while the recovery region is unreachable, and is still captured', async () => {
    const name = 'cut-off';
    await apply(lab.source, [aNamespace(name), aConfigMap(name, 'settings')]);
    await lab.recovery.link.cut();
    onTestFinished(() => lab.recovery.link.heal());
    // Use an RPO that a busy machine can meet, because RPOTooShort would take precedence over Unknown.
    await scenarios.declare(name, { objectives: { rpo: '2m', rto: '2m' } });

    const status = await scenarios.untilFeasible(
      name,
      'Unknown',
      ({ status: value, message }) => value === 'Unknown' && message.includes('eu-north'),
    );

    expect(conditionIn(status, 'Feasible')?.reason).toBe('NoDryRun');
    await scenarios.untilCaptured(name, 'NoDryRun');
  });
});
