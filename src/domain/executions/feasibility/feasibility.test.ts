import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type Millis, millis, minutes, parseDuration, seconds } from '../../base/time.ts';
import { isDefaultStorageClass } from '../../objects/storage-class.ts';
import type { Finding } from '../../records/scenario/feasibility-finding.ts';
import { decideFeasibility, type FeasibilityFacts, NO_CRD, rpoFindings, rtoFindings } from './feasibility.ts';
import { classesOf } from './feasibility-classes.ts';
import type { Forecast } from './forecast.ts';

const leg = (step: string, wait: Millis) => ({ step, apply: millis(0), wait, basis: 'measured' as const });
const predicted = (p50: Millis, p95: Millis, basis: Forecast['basis'] = 'measured'): Forecast => ({
  p50: { total: p50, path: [{ ...leg('StatefulSet.apps/shop/db', p50), basis }], queueing: millis(0) },
  p95: { total: p95, path: [leg('StatefulSet.apps/shop/db', p95)], queueing: millis(0) },
  basis,
});
const dryRun = (findings: readonly Finding[] = []): FeasibilityFacts['recovery'] => ({
  kind: 'rehearsed',
  accepted: 12,
  notRehearsed: [{ why: 'namespace does not exist yet', objects: 3 }],
  unchecked: [],
  findings,
});
const facts = (changes: Partial<FeasibilityFacts> = {}): FeasibilityFacts => ({
  rpo: minutes(5),
  rto: minutes(10),
  captures: [seconds(5)],
  forecast: predicted(minutes(1), minutes(2)),
  recovery: dryRun(),
  isTested: false,
  store: [],
  plan: [],
  lacks: [],
  ...changes,
});
const refusal: Finding = {
  object: 'ConfigMap/shop/a',
  reason: 'RecoveryRefuses',
  message: 'exceeded quota: small',
  remedy: 'raise the quota',
};

describe('feasibility', () => {
  it('is True, with the accepted and skipped objects and the prediction', () => {
    const { status, reason, message } = decideFeasibility(facts());

    expect({ status, reason }).toEqual({ status: 'True', reason: 'Feasible' });
    expect(message).toContain('accepted 12 objects');
    expect(message).toContain('3 skipped: namespace does not exist yet');
    expect(message).toContain('predicted RTO 1m median, 2m p95 (measured');
  });

  it('is Unknown if the capacity could not be checked, until a DR test passes', () => {
    const recovery = { ...dryRun(), isCapacityUnchecked: true };

    expect(decideFeasibility(facts({ recovery })).reason).toBe('CapacityUnknown');
    expect(decideFeasibility(facts({ recovery, isTested: true })).status).toBe('True');
  });

  it.each([
    [3, false, 'True', 'Feasible'],
    [2, false, 'Unknown', 'MostObjectsUnchecked'],
    [0, true, 'True', 'Feasible'],
  ])('with 3 skipped and %i accepted objects (tested: %s) is %s', (accepted, isTested, status, reason) => {
    const recovery = { ...dryRun(), accepted };

    expect(decideFeasibility(facts({ recovery, isTested }))).toMatchObject({ status, reason });
  });

  it('doubts an object that was denied in another namespace, even after a DR test', () => {
    const tested = { recovery: { ...dryRun(), doubt: 'Ingress.networking.k8s.io/shop/web' }, isTested: true };

    expect(decideFeasibility(facts(tested)).reason).toBe('AdmissionUnknown');
  });

  it('is True if most objects only lack the CRD that the point brings', () => {
    const recovery = { ...dryRun(), notRehearsed: [{ why: NO_CRD, objects: 100 }] };

    expect(decideFeasibility(facts({ recovery })).status).toBe('True');
  });

  it('stays True with missing dependencies, and reports them', () => {
    const lacks = ['db.example', 'mail.example'].map((object) => ({
      object,
      message: 'it is outside the protected namespaces',
      remedy: 'create it',
    }));
    const { status, message } = decideFeasibility(facts({ lacks }));

    expect(status).toBe('True');
    expect(message).toContain(
      'missing dependency db.example: it is outside the protected namespaces (create it); also missing: mail.example',
    );
  });

  it('is False with the object, cause and remedy when the recovery cluster rejects an object', () => {
    const { status, reason, message } = decideFeasibility(facts({ recovery: dryRun([refusal]) }));

    expect({ status, reason }).toEqual({ status: 'False', reason: 'RecoveryRefuses' });
    expect(message).toBe('ConfigMap/shop/a: exceeded quota: small (raise the quota)');
  });

  it('orders findings by severity and counts those omitted from the message', () => {
    const small: Finding = { ...refusal, reason: 'RecoveryTooSmall' };
    const { findings, reason, message } = decideFeasibility(
      facts({ rpo: seconds(5), rto: seconds(5), recovery: dryRun([small, refusal]) }),
    );

    expect(findings.map((finding) => finding.reason)).toEqual([
      'RecoveryRefuses',
      'RecoveryTooSmall',
      'RTOTooShort',
      'RPOTooShort',
    ]);
    expect(reason).toBe('RecoveryRefuses');
    expect(message).toContain('and 1 more');
  });

  it('is Unknown when the dry run was not possible and there are no findings', () => {
    const recovery = { kind: 'not-rehearsed' as const, message: 'eu-north cannot be reached' };

    expect(decideFeasibility(facts({ recovery }))).toMatchObject({
      status: 'Unknown',
      reason: 'NoDryRun',
      message: 'eu-north cannot be reached',
    });
    const tooShort = decideFeasibility(facts({ recovery, rpo: seconds(5) }));
    expect(tooShort).toMatchObject({ status: 'False', reason: 'RPOTooShort' });
    expect(tooShort.message).toContain('eu-north cannot be reached');
  });
});

describe('an RPO', () => {
  it('must cover two captures and the pause between them, and a workable value is recommended', () => {
    // 10 s for the current point, a 10 s pause, 10 s until the next is verified.
    expect(rpoFindings(seconds(30), [seconds(10)])).toEqual([]);
    const [finding] = rpoFindings(seconds(29), [seconds(10)]);
    expect(finding?.message).toContain('an RPO of 29s is shorter than the 30s');
    expect(finding?.remedy).toContain('allow 33s or more');
  });

  it('is long enough again after five fast captures', () => {
    const after = (fast: number) => [seconds(40), ...Array.from({ length: fast }, () => seconds(1))];
    expect(rpoFindings(seconds(30), after(4))).toHaveLength(1);
    expect(rpoFindings(seconds(30), after(5))).toEqual([]);
  });

  it('is not decided before a capture was measured', () => {
    expect(rpoFindings(millis(1), [])).toEqual([]);
  });

  it('that is advised is never found too short', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(600_000).map(millis), { minLength: 1, maxLength: 10 }), (captures) => {
        const advised = /allow (\S+) or more/.exec(rpoFindings(millis(0), captures)[0]?.remedy ?? '')?.[1];
        const enough = parseDuration(advised ?? '');
        expect(enough).toBeGreaterThan(0);
        expect(rpoFindings(enough ?? millis(0), captures)).toEqual([]);
      }),
    );
  });
});

describe('an RTO', () => {
  it('below the median is too short, with the numbers and the slowest steps', () => {
    const [finding] = rtoFindings(seconds(30), predicted(minutes(1), minutes(2)));

    expect(finding?.message).toContain('an RTO of 30s is shorter than the predicted 1m median, 2m p95');
    expect(finding?.message).toContain('StatefulSet.apps/shop/db 2m');
    expect(finding?.remedy).toContain('allow 2m12s or more');
  });

  it('between the median and the p95 is too short only if there are enough measurements', () => {
    expect(rtoFindings(seconds(90), predicted(minutes(1), minutes(2), 'measured'))).toHaveLength(1);
    expect(rtoFindings(seconds(90), predicted(minutes(1), minutes(2), 'mixed'))).toEqual([]);
    expect(rtoFindings(seconds(90), predicted(minutes(1), minutes(2), 'prior'))).toEqual([]);
  });

  it('below the median is too short only if the measured steps alone exceed it', () => {
    expect(rtoFindings(seconds(30), predicted(minutes(1), minutes(2), 'mixed'))).toHaveLength(1);
    expect(rtoFindings(seconds(30), predicted(minutes(1), minutes(2), 'prior'))).toEqual([]);
  });
});

describe('classes', () => {
  it('are found in PVCs, PVC templates, pods and Ingresses, each with its field', () => {
    const claims = [{ spec: { storageClassName: 'fast' } }, { spec: {} }];
    const pod = {
      containers: [],
      priorityClassName: 'high',
      runtimeClassName: 'gvisor',
      volumes: [{ ephemeral: { volumeClaimTemplate: { spec: { storageClassName: 'scratch' } } } }],
    };
    const db = aWorkload('StatefulSet', 'shop/db', pod, { volumeClaimTemplates: claims });
    const ingress = anObject('Ingress', 'shop/web', { spec: { ingressClassName: 'nginx' } });

    const fields = [db, ingress]
      .flatMap((object) => classesOf(object))
      .map((needed) => [needed.field, needed.kind === 'named' ? needed.ref.name : 'default']);
    expect(fields).toEqual([
      ['spec.template.spec.priorityClassName', 'high'],
      ['spec.template.spec.runtimeClassName', 'gvisor'],
      ['spec.template.spec.volumes[0].ephemeral.volumeClaimTemplate.spec.storageClassName', 'scratch'],
      ['spec.volumeClaimTemplates[0].spec.storageClassName', 'fast'],
      ['spec.volumeClaimTemplates[1].spec.storageClassName', 'default'],
      ['spec.ingressClassName', 'nginx'],
    ]);
  });

  it('may be set by the deprecated annotation, which takes precedence', () => {
    const annotations = { 'volume.beta.kubernetes.io/storage-class': 'fast' };
    const claim = anObject('PersistentVolumeClaim', 'shop/a', {
      metadata: { annotations },
      spec: { storageClassName: 'slow' },
    });

    expect(classesOf(claim)).toEqual([
      {
        kind: 'named',
        ref: { group: 'storage.k8s.io', kind: 'StorageClass', name: 'fast' },
        field: 'metadata.annotations["volume.beta.kubernetes.io/storage-class"]',
      },
    ]);
  });

  it.each([
    'storageclass.kubernetes.io/is-default-class',
    'storageclass.beta.kubernetes.io/is-default-class',
  ])('are the default of a cluster by %s', (annotation) => {
    const marked = (value: string) =>
      anObject('StorageClass', 'fast', { metadata: { annotations: { [annotation]: value } } });

    expect([marked('true'), marked('false')].map(isDefaultStorageClass)).toEqual([true, false]);
  });

  it('are not needed by a PVC with a volumeName or an empty class', () => {
    const bound = anObject('PersistentVolumeClaim', 'shop/a', { spec: { volumeName: 'pv-1' } });
    const none = anObject('PersistentVolumeClaim', 'shop/b', { spec: { storageClassName: '' } });

    expect([bound, none].flatMap((object) => classesOf(object))).toEqual([]);
  });
});
