/** Records which objects a DR test stands for, so that its result is not taken for evidence about others. Pure. */
import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../api/object.ts';
import type { TestScope } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { firstFew } from '../../base/first-few.ts';
import { isLoadBalancer } from '../../data/platform/load-balancers.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';

type Objects = Pick<PointManifest, 'objects'>;

export const objectsDigestOf = ({ objects }: Objects): string =>
  createHash('sha256')
    .update(
      objects
        .map(({ key, digest }) => `${key} ${digest}`)
        .toSorted()
        .join('\n'),
    )
    .digest('hex')
    .slice(0, 16);

/** A test has its own namespaces, and its PVCs get a volume only if their class works in the recovery region. */
export const isExercised = (key: string): boolean =>
  /^(Namespace|StorageClass\.storage\.k8s\.io)\//.test(key);

export function testScopeOf(
  {
    manifest,
    object,
  }: { readonly manifest: Objects; readonly object: (key: string) => KubeObject | undefined },
  isOmitted: (key: string) => boolean,
): TestScope {
  const kinds = manifest.objects.flatMap(({ key }) => {
    const found = object(key);
    if (found === undefined || isExercised(key)) return [];
    if (isOmitted(key)) return found.kind;
    // Its copy has no external address, which a failover waits for.
    return isLoadBalancer(found) ? 'LoadBalancer' : [];
  });
  return {
    objectsDigest: objectsDigestOf(manifest),
    ...(kinds.length > 0 && { omitted: firstFew([...new Set(kinds)].toSorted(), 7) }),
  };
}
