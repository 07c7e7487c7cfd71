/** Preflight check for a recovery point's PVCs: finds missing volumes, and unrelated ones that they would bind to. */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { memoize } from '../../../domain/base/memoize.ts';
import { mayBeSnapshotView } from '../../../domain/data/volumes/drivers.ts';
import { isCopied } from '../../../domain/data/volumes/storage.ts';
import { describeMissingVolume } from '../../../domain/data/volumes/volume-binding.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { OpenPoint } from '../../engine.ts';
import { normalize } from '../../objects/normalize.ts';
import type { VerificationTarget } from '../verify/shared-lists.ts';
import { asEmptyPvc, boundTo, describeUnwantedBinding, withoutSource, withSpec } from './pre-bind.ts';
import { ifCapturedIn, predictVolumeBinding } from './predict-binding.ts';

export interface VolumeCheckResult {
  /** Whether its StorageClass must provision a volume. */
  readonly needsClass: boolean;
  readonly findings: readonly Finding[];
  /** A PVC with the volume and data source that a restore would give it. */
  readonly expected?: KubeObject;
}

const NO_FINDINGS: VolumeCheckResult = { needsClass: true, findings: [] };

export const storageClassesIn = memoize((point: OpenPoint) =>
  point.manifest.objects.flatMap(({ key }) =>
    parseRefKey(key)?.kind === 'StorageClass' ? (point.object(key) ?? []) : [],
  ),
);

/** @throws KubeError */
export async function checkVolume(
  key: string,
  captured: KubeObject,
  { point, target, lists }: VerificationTarget & { readonly point: OpenPoint },
  signal: AbortSignal,
): Promise<VolumeCheckResult> {
  if (kindOf(captured) !== 'PersistentVolumeClaim') return NO_FINDINGS;
  const [{ manifest }, { name: region }] = [point, target];
  const volume = manifest.volumes?.find(({ claim }) => claim === key);
  const capturedHere = ifCapturedIn(region, manifest);
  const request = { claim: normalize(captured), volume, capturedHere, classes: storageClassesIn(point) };
  const { placement } = await predictVolumeBinding(request, lists, signal);
  const finding = (why: { readonly cause: string; readonly remedy: string }): Finding => ({
    object: key,
    reason: 'RecoveryRefuses',
    message: why.cause,
    remedy: why.remedy,
  });
  switch (placement.kind) {
    case 'own':
    case 'survived':
      return { needsClass: false, findings: [], expected: boundTo(captured, placement.volume) };
    case 'restored':
      return { needsClass: false, findings: [], expected: captured };
    case 'waits': {
      const name = textAt(captured, 'spec', 'volumeName');
      const missing = { sourceVolume: volume?.volume, name, why: placement.why };
      const why = describeMissingVolume(missing, manifest, region);
      return { needsClass: false, findings: [{ ...finding(why), lacksVolume: true }], expected: captured };
    }
    case 'given-another':
      return { needsClass: true, findings: [finding(describeUnwantedBinding(placement.volume, region))] };
    case 'new':
      break;
  }
  const { claim } = request;
  if (volume === undefined || !isCopied(volume))
    return { ...NO_FINDINGS, expected: asEmptyPvc(claim, manifest).object };
  // Only the mover fills the volume before the PVC exists.
  const keepsSource = volume.strategy === 'Mover' && !mayBeSnapshotView(claim);
  const expected = keepsSource ? claim : withSpec(withoutSource(claim), { selector: undefined });
  return { ...NO_FINDINGS, expected };
}
