import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import {
  hasDeletionMarker,
  MASS_DELETION_MARKER,
  withDeletionMarker,
  withoutDeletionMarker,
} from '../../data/points/source-losses.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { detectMassDeletion, outlineOf } from './mass-deletion.ts';

const resources = { namespaces: ['shop'] };

const objectsOf = (keys: readonly string[], more: object = {}): PointManifest['objects'] =>
  keys.map((key) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0, ...more }));
const pointWith = (keys: readonly string[], more: Partial<PointManifest> = {}) =>
  outlineOf({ ...manifestOf({ name: 'p1' }), objects: objectsOf(keys), ...more });

const shop = ['ConfigMap/shop/a', 'ConfigMap/shop/b', 'Secret/shop/c', 'Deployment.apps/shop/web'];
const volume = (claim: string, name: string) => ({
  claim,
  strategy: 'SnapshotHandle' as const,
  reason: '',
  volume: { name, spec: {} },
});

describe('a mass deletion in the source', () => {
  test('counts the objects that resources.include selects, for as long as it does', () => {
    const earlier = pointWith(['Tenant.example.com/a', 'Tenant.example.com/b', 'Secret/kube-system/key']);
    const system = { namespaces: ['kube-system'], includeKinds: ['Namespace'] };
    const losses = (include: string[], resolved: string[] = []) =>
      detectMassDeletion(earlier, pointWith([], { include: resolved }), { ...system, include });

    expect(losses(['Tenant/*', 'Secret/kube-system/key*'])).toHaveLength(1);
    expect(losses(['tn/*', 'Secret/kube-system/key*'], ['Tenant.example.com/*'])).toHaveLength(1);
    expect(losses(['Secret/kube-system/key*'])).toEqual([]);
  });

  test('is reported for at least half of the objects and more than a few', () => {
    expect(detectMassDeletion(pointWith(shop), pointWith(shop.slice(3)), resources)[0]).toEqual({
      point: 'p1',
      message:
        'since recovery point p1, 3 of 4 objects were deleted: ConfigMap/shop/a, ConfigMap/shop/b, Secret/shop/c',
    });
    expect(detectMassDeletion(pointWith(shop), pointWith(shop.slice(2)), resources)).toEqual([]);
  });

  test('ignores deselected objects and their dependencies', () => {
    const all = pointWith([...shop, 'ConfigMap/bank/a', 'ConfigMap/bank/b', 'ConfigMap/bank/c']);
    expect(detectMassDeletion(all, pointWith(shop), resources)).toEqual([]);
    const excluded = { ...resources, excludeKinds: ['ConfigMap', 'Secret'] };
    expect(detectMassDeletion(pointWith(shop), pointWith(shop.slice(3)), excluded)).toEqual([]);
    const chosen = { ...resources, includeKinds: ['Deployment'] };
    expect(detectMassDeletion(pointWith(shop), pointWith(shop.slice(3)), chosen)).toEqual([]);
    const why = { by: 'Deployment.apps/shop/web', rule: 'r', field: 'f' };
    const supporting = outlineOf({ ...manifestOf({}), objects: objectsOf(shop, { why }) });
    expect(detectMassDeletion(supporting, pointWith([]), resources)).toEqual([]);
  });

  test('ignores objects that exist but are omitted', () => {
    const leftOut = shop.slice(0, 3).map((key) => ({ key, reason: 'NotChosen' }));
    expect(detectMassDeletion(pointWith(shop), pointWith(shop.slice(3), { leftOut }), resources)).toEqual([]);
  });

  test('includes a PVC that was recreated with a different volume, as a StatefulSet does', () => {
    const claim = 'PersistentVolumeClaim/shop/data-db-0';
    const keys = [...shop, claim];
    const before = pointWith(keys, { volumes: [volume(claim, 'pv-1')] });
    const after = (name: string) => pointWith(keys, { volumes: [volume(claim, name)] });

    expect(detectMassDeletion(before, after('pv-2'), resources)[0]?.message).toBe(
      `since recovery point p1, 1 PVC was bound to a different volume: ${claim}`,
    );
    expect(detectMassDeletion(before, after('pv-1'), resources)).toEqual([]);
    expect(detectMassDeletion(before, pointWith(shop), resources)[0]?.message).toContain(claim);
  });

  test('fits into the status, however long the names are', () => {
    const long = Array.from({ length: 9 }, (_, index) => `ConfigMap/shop/${'x'.repeat(250)}${index}`);
    expect(
      detectMassDeletion(pointWith(long), pointWith([]), resources)[0]?.message.length,
    ).toBeLessThanOrEqual(1024);
  });
});

test("the marker is appended to the user's text, and only the marker is removed", async () => {
  await fc.assert(
    fc.property(fc.option(fc.string({ minLength: 1 }), { nil: undefined }), (keep) => {
      fc.pre(!hasDeletionMarker(keep, MASS_DELETION_MARKER));
      const marked = withDeletionMarker(keep, MASS_DELETION_MARKER);
      expect(hasDeletionMarker(marked, MASS_DELETION_MARKER)).toBe(true);
      expect(withDeletionMarker(marked, MASS_DELETION_MARKER)).toBe(marked);
      expect(withoutDeletionMarker(marked, MASS_DELETION_MARKER)).toBe(keep);
      expect(withoutDeletionMarker(keep, MASS_DELETION_MARKER)).toBe(keep);
    }),
  );
});
