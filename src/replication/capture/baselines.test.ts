import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject, ownedBy } from '../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { instant } from '../../domain/base/time.ts';
import type { ScenarioBaselines } from '../../domain/data/readiness-baseline/baseline.ts';
import { BASELINE_WINDOW } from '../../domain/data/readiness-baseline/baseline.ts';
import { servicesToCheck } from '../../domain/data/readiness-baseline/endpoints.ts';
import {
  areBaselinesDue,
  baselineFields,
  baselinesFromManifest,
  NO_BASELINES,
  updateBaselines,
} from './baselines.ts';

const KEY = 'Deployment.apps/shop/web';
const template = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ image }] },
});
const web = (availableReplicas: number) =>
  anObject('Deployment', 'shop/web', {
    metadata: { uid: 'web' },
    spec: { replicas: 2, template: template('web:2') },
    status: { availableReplicas, updatedReplicas: availableReplicas, replicas: availableReplicas },
  });
const found = (...objects: readonly KubeObject[]) => {
  const type = { group: '', version: 'v1', kind: '', resource: '', namespaced: true, verbs: [] };
  return new Map(objects.map((object) => [objectKey(object), { object, type }]));
};
const support = { infer: true, lookup: () => undefined, excluded: () => false };
const look = (
  object: KubeObject,
  before: ScenarioBaselines,
  at: number,
  isHealthy = true,
  made: readonly KubeObject[] = [],
) =>
  updateBaselines({ included: found(object), listed: found(object, ...made), support }, before, {
    isHealthy,
    at: instant(at),
  });
/** The baselines that a restarted operator loads from a point. */
const restarted = ({ objects, isKnown }: ScenarioBaselines, region = 'eu-west') => {
  const known = { key: KEY, apiVersion: 'apps/v1', digest: '', resourceVersion: '', bytes: 1 };
  const entries = [...objects].map(([key, standing]) => ({ ...known, key, ...baselineFields(standing) }));
  const manifest = { ...manifestOf(), sourceRegion: 'eu-west', objects: entries };
  return baselinesFromManifest(isKnown ? { ...manifest, isStandingKnown: true } : manifest, region);
};

describe('the readiness baseline of a workload', () => {
  test('survives an operator restart', () => {
    const before = restarted(look(web(2), NO_BASELINES, 0));

    expect(look(web(0), before, 1).objects.get(KEY)?.stood).toBeUndefined();
    expect(
      look(web(0), restarted(look(web(0), before, 1)), BASELINE_WINDOW + 1).objects.get(KEY)?.stood,
    ).toMatchObject({
      available: 0,
    });
  });

  test('survives a move, although the workload is not ready at the first capture', () => {
    const moved = restarted(look(web(2), NO_BASELINES, 0), 'eu-north');

    expect(look(web(0), moved, 1).objects.get(KEY)).toEqual({ shown: [], worseSince: expect.any(String) });
  });

  test('is unknown for a point that recorded no baselines', () => {
    expect(restarted(look(web(2), NO_BASELINES, 0, false))).toEqual({
      ...NO_BASELINES,
      digests: expect.any(Map),
    });
  });

  test('includes the template that last ran, even if nothing is running now', () => {
    const older = anObject('ReplicaSet', 'shop/web-1', {
      metadata: {
        ownerReferences: [
          { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'web', controller: true },
        ],
      },
      spec: { template: template('web:1') },
      status: { availableReplicas: 2 },
    });
    const serving = look(web(2), NO_BASELINES, 0, true, [older]);

    expect(serving.objects.get(KEY)?.ran?.template).toEqual(template('web:1'));
    expect(
      look(web(0), restarted(serving), 1, false, [{ ...older, status: {} }]).objects.get(KEY)?.ran?.template,
    ).toEqual(template('web:1'));
    const retired = { ...older, spec: { template: template('web:1'), replicas: 0 } };
    expect(look(web(0), restarted(serving), 1, false, [retired]).objects.get(KEY)?.ran).toBeUndefined();
  });
});

describe('unchanged objects are evaluated again', () => {
  const at = (now: number, isHealthy = true) => ({ isHealthy, at: instant(now) });

  test('once, when their region becomes or stops being Healthy', () => {
    const unknown = look(web(0), NO_BASELINES, 0, false);

    expect(areBaselinesDue(unknown, at(1, false))).toBe(false);
    expect(areBaselinesDue(unknown, at(1))).toBe(true);
    expect(areBaselinesDue(look(web(0), unknown, 1), at(2))).toBe(false);
    expect(areBaselinesDue(look(web(0), unknown, 1), at(2, false))).toBe(true);
  });

  test('when one has been degraded for a day', () => {
    const worse = look(web(0), look(web(2), NO_BASELINES, 0), 0);

    expect(areBaselinesDue(worse, at(BASELINE_WINDOW - 1))).toBe(false);
    expect(areBaselinesDue(worse, at(BASELINE_WINDOW))).toBe(true);
  });
});

describe('a Service that had endpoints', () => {
  const SERVICE = 'Service/shop/leader';
  const service = (selector: object = { role: 'leader' }) =>
    anObject('Service', 'shop/leader', { spec: { selector } });
  const pod = anObject('Pod', 'shop/web-0', {
    metadata: { ownerReferences: [{ ...ownedBy(web(2)), controller: true }] },
  });
  const observe = (ready: boolean, before: ScenarioBaselines, available = 2, isHealthy = true) => {
    const slice = anObject('EndpointSlice', 'shop/leader-a', {
      metadata: { labels: { 'kubernetes.io/service-name': 'leader' } },
      endpoints: [{ conditions: { ready }, targetRef: { name: 'web-0' } }],
    });
    const own = [service(), web(available)];
    return updateBaselines({ included: found(...own), listed: found(...own, pod, slice), support }, before, {
      isHealthy,
      at: instant(0),
    });
  };
  const known = restarted(observe(true, NO_BASELINES));

  test.each([
    ['still expects them while its workload is down', 0, true, 'web'],
    ['still expects them in a failing or fenced region', 2, false, 'web'],
    ['no longer expects them if all else is well', 2, true, undefined],
  ])('%s', (_, available, isHealthy, name) => {
    expect(observe(false, known, available, isHealthy).objects.get(SERVICE)?.backend?.name).toBe(name);
  });

  test.each([
    ['is checked if the application chooses them', [service(), web(2)], [SERVICE]],
    ['is not checked if readiness implies them', [service({ app: 'web' }), web(2)], []],
    ['is not checked without its workload', [service()], []],
    ['is not checked with fewer replicas', [service(), { ...web(2), spec: { replicas: 1 } }], []],
  ])('%s', (_, restored, expected) => {
    const byKey = found(...restored);
    const objects = [...byKey.keys()].map((key) => ({
      key,
      apiVersion: '',
      digest: '',
      resourceVersion: '',
      bytes: 1,
      ...baselineFields(known.objects.get(key) ?? {}),
    }));

    expect(servicesToCheck({ manifest: { objects }, object: (key) => byKey.get(key)?.object })).toEqual(
      expected,
    );
  });
});
