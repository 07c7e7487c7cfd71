/**
 * What became of claims whose data is not in the point: whether each has its own
 * volume, is empty, or waits, and that none was given a volume that was there before
 * it, which Kubernetes does with whatever fits.
 */
import { at, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import type { PointManifest, PointVolume } from '../../../domain/protection/point.ts';
import { type Evidence, WAITED_FOR_LABEL } from '../../../domain/volumes/evidence.ts';
import { describeMissing } from '../../../domain/volumes/missing-volume.ts';
import { storageOf } from '../../../domain/volumes/storage.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { inParallel } from '../../../kube/parallel.ts';
import { keyText } from '../../../kube/reconciler.ts';
import { CLAIM, getOne, VOLUME } from '../kinds.ts';
import { placeClaim } from '../place/place-claim.ts';
import type { ProofTarget } from './shared-lists.ts';

const PARALLEL = 16;

/** @param keys of claims without data in the point. @throws KubeError */
export async function ownVolumes(
  manifest: PointManifest,
  keys: readonly string[],
  to: ProofTarget,
  signal: AbortSignal,
): Promise<readonly (readonly [string, Evidence])[]> {
  const found = await inParallel(keys, PARALLEL, async (key) => {
    const evidence = await ownVolume(manifest, key, to, signal);
    return evidence === undefined ? [] : [[key, evidence] as const];
  });
  return found.flat();
}

async function ownVolume(
  manifest: PointManifest,
  key: string,
  { target, lists }: ProofTarget,
  signal: AbortSignal,
): Promise<Evidence | undefined> {
  const { namespace = '', name = '' } = parseRefKey(key) ?? {};
  const claim = (await lists.list(CLAIM, { namespace }, signal)).get(keyText({ namespace, name }));
  if (claim === undefined) return undefined;
  const volume = manifest.volumes?.find((one) => one.claim === key);
  if (textAt(claim, 'status', 'phase') === 'Bound') return ofBound(claim, volume, target, signal);
  const waitedFor = textAt(claim, 'spec', 'selector', 'matchLabels', WAITED_FOR_LABEL);
  if (waitedFor === undefined) return undefined;
  const { placement } = await placeClaim({ claim, volume }, lists, signal);
  const why = placement.kind === 'waits' ? placement.why : undefined;
  const missing = { had: volume?.volume, name: waitedFor, why };
  const { cause, remedy } = describeMissing(missing, manifest.sourceRegion, target.name);
  return { kind: 'pending', message: `${cause}: ${remedy}` };
}

async function ofBound(
  claim: KubeObject,
  volume: PointVolume | undefined,
  target: Cluster,
  signal: AbortSignal,
): Promise<Evidence> {
  const there = await volumeOf(claim, target, signal);
  const name = there?.metadata.name;
  if (there !== undefined && isOwn(there, volume))
    return { kind: 'kept', message: `it has its own volume, PersistentVolume ${name}`, isShared: true };
  if (there === undefined || !wasThereBefore(there, claim))
    return { kind: 'empty', message: volume?.reason ?? 'its data is not in the recovery point' };
  return isMeant(claim, there)
    ? {
        kind: 'kept',
        message: `it has PersistentVolume ${name}, which was reserved for it`,
        isShared: false,
      }
    : givenAnother(there, target);
}

/** Of the same storage, or made there again for it. */
function isOwn(there: KubeObject, volume: PointVolume | undefined): boolean {
  const id = storageOf(volume?.volume?.spec)?.id;
  const isSame = id !== undefined && id === storageOf(fieldsAt(there, 'spec'))?.id;
  return isSame || there.metadata.labels?.[SCENARIO_LABEL] !== undefined;
}

/** The volume of a bound claim; undefined for one that was made for it, as its name says. @throws KubeError */
async function volumeOf(
  claim: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const name = textAt(claim, 'spec', 'volumeName') ?? '';
  if (name === '' || name === `pvc-${claim.metadata.uid}`) return undefined;
  return getOne(target, VOLUME, { name }, signal);
}

const wasThereBefore = ({ metadata }: KubeObject, claim: KubeObject): boolean =>
  (metadata.creationTimestamp ?? '') < (claim.metadata.creationTimestamp ?? '');

/** That a claim was given a volume that nobody meant for it; undefined when it was not. @throws KubeError */
export async function strangerOf(
  claim: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<Evidence | undefined> {
  const there = await volumeOf(claim, target, signal);
  const isStranger = there !== undefined && wasThereBefore(there, claim) && !isMeant(claim, there);
  return isStranger ? givenAnother(there, target) : undefined;
}

/** Whether somebody has said that the claim is to have it: by the volume's claimRef, or by the label that it waited for. */
const isMeant = (claim: KubeObject, volume: KubeObject): boolean =>
  volume.metadata.annotations?.['pv.kubernetes.io/bound-by-controller'] === undefined ||
  at(claim, 'spec', 'selector', 'matchLabels', WAITED_FOR_LABEL) !== undefined;

const givenAnother = ({ metadata }: KubeObject, { name }: Cluster): Evidence => ({
  kind: 'refuted',
  message: `${name} gave it PersistentVolume ${metadata.name}, which was there before and is not its own: stop what uses the claim, delete it there, and start again`,
});
