/** Records which objects a DR test stands for, so that its result is not taken for evidence about others. Pure. */
import { createHash } from 'node:crypto';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { TestScope } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { firstFew } from '../../base/first-few.ts';
import { owningCustomResource } from '../../data/operators/operator-managed.ts';
import { isLoadBalancer } from '../../data/platform/load-balancers.ts';
import { objectsIn } from '../../data/platform/needs.ts';
import { kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointManifest, PointView } from '../../objects/point-format/point.ts';

type Objects = Pick<PointManifest, 'objects'>;

export function objectsDigestOf({ objects }: Objects): string {
  const lines = objects.map(({ key, digest }) => `${key} ${digest}`).toSorted();
  return createHash('sha256').update(lines.join('\n')).digest('hex').slice(0, 16);
}

/** A test has its own namespaces, and its PVCs get a volume only if their class works in the recovery region. */
export const isExercised = (key: string): boolean =>
  /^(Namespace|StorageClass\.storage\.k8s\.io)\//.test(key);

export function testScopeOf(
  { manifest, object }: PointView<'objects'>,
  isOmitted: (key: string) => boolean,
): TestScope {
  const kinds = manifest.objects.flatMap(({ key }) => {
    const found = object(key);
    if (found === undefined || isExercised(key)) return [];
    if (isOmitted(key)) return found.kind;
    // Its copy has no external address, which a failover waits for.
    return isLoadBalancer(found) ? 'LoadBalancer' : [];
  });
  const owners = Map.groupBy(objectsIn({ manifest, object }), (one) => {
    const owner = object(owningCustomResource(one, { object }) ?? '');
    return owner && isOmitted(objectKey(owner)) ? kindOf(owner) : undefined;
  });
  const isUntested = (one: KubeObject): boolean =>
    podTemplatesOf(one).length > 0 && isOmitted(objectKey(one));
  // Only a test starts the Pods that an operator creates directly, so a failover still needs that operator.
  const withOwnPods = manifest.objects
    .filter(({ pods }) => pods?.some(({ mounts }) => mounts?.some(({ pod }) => pod !== undefined)))
    .map(({ key }) => key.split('/')[0]);
  const withoutOperator = [...owners].flatMap(([kind, owned]) =>
    owned.some(isUntested) || withOwnPods.includes(kind) ? [] : (kind ?? []),
  );
  return {
    ...(withoutOperator.length > 0 && { withoutOperator: withoutOperator.slice(0, 32) }),
    objectsDigest: objectsDigestOf(manifest),
    ...(kinds.length > 0 && { omitted: firstFew([...new Set(kinds)].toSorted(), 7) }),
  };
}
