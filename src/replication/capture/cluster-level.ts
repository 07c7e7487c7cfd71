/** Reads the cluster-scoped objects of `resources.include`, and finds the cluster's own components in a selection. */
import { refOf } from '../../api/object.ts';
import { clusterComponents, isClusterLevel } from '../../domain/graph/selection/cluster-components.ts';
import { isSystemNamespace } from '../../domain/graph/selection/cluster-supplied.ts';
import { patternMatcher } from '../../domain/graph/selection/exclusion.ts';
import type { Resources } from '../../domain/graph/selection/select.ts';
import { kindMatcher } from '../../domain/objects/kind-names.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import { allows, toUseShared } from '../../domain/records/access/grant.ts';
import type { SourceReader } from '../source/reader.ts';
import { isCopyable, keyOf, type Listed, listClusterWide } from '../source/source.ts';
import { objectsOf } from './dependencies.ts';

interface ClusterLevel {
  /** With the included objects. */
  readonly listed: Listed;
  /** The keys of the cluster's own objects. */
  readonly components: ReadonlySet<string>;
  /** See `include` in the manifest. */
  readonly include: readonly string[];
}

/** @throws KubeError */
export async function listClusterLevel(
  { include = [] }: Resources,
  listed: Listed,
  source: SourceReader,
  signal: AbortSignal,
): Promise<ClusterLevel> {
  if (include.length === 0 && !listed.namespaces.some(isSystemNamespace))
    return { listed, components: new Set(), include: [] };
  const { all, lookup } = source.kinds;
  const allowed = include.filter((name) => allows(source.grant, toUseShared(name, 'namespaces')));
  const named = allowed.map((name) => name.split('/')[0] ?? '');
  // A plugin's roles show which custom resources are its own.
  const isWanted = kindMatcher([...named, 'ClusterRole', 'ClusterRoleBinding'], lookup);
  const types = all.filter((type) => !type.namespaced && isCopyable(type) && isWanted(type));
  const found = (await Promise.all(types.map((type) => listClusterWide(source, type, signal)))).flat();
  const isIncluded = patternMatcher(allowed, lookup);
  const objects = new Map(listed.objects);
  for (const one of found) if (isIncluded(refOf(one.object))) objects.set(keyOf(one), one);
  const known = new Map([...objects, ...found.map((one) => [keyOf(one), one] as const)]);
  return {
    listed: { ...listed, objects },
    components: clusterComponents(objectsOf(known).filter(isClusterLevel)),
    include: allowed.flatMap((pattern) => {
      const [kind = '', name, namespaced] = pattern.split('/');
      const matching = namespaced === undefined ? types.filter(kindMatcher([kind], lookup)) : [];
      return matching.map((type) => `${kindName(type.group, type.kind)}/${name}`).toSorted();
    }),
  };
}
