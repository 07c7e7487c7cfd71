/**
 * A recovery point as a drill restores it, beside whatever is at work: in namespaces of
 * its own, each object without a way out (domain/drill/isolated.ts), and nothing that the
 * whole cluster shares. What the drill does without is named with the reason.
 */

import { type KubeObject, parseRefKey } from '../../api/object.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { readdressing } from '../../domain/dr-test/addresses.ts';
import { type Isolated, isolated } from '../../domain/dr-test/isolated.ts';
import { namespacesOf } from '../../domain/dr-test/names.ts';
import { type Drill } from '../../domain/dr-test/outside.ts';
import { type LeavingOut } from '../../domain/execution/left-out.ts';
import type { PointManifest, PointVolume } from '../../domain/protection/point.ts';
import { reduceManifest } from '../../domain/transforms/reduce-manifest.ts';
import { isCopied } from '../../domain/volumes/shared.ts';
import type { OpenPoint } from '../engine.ts';
import { objectDigest } from '../objects/digest.ts';
import { compiledTransforms, type TransformedPoint, transformedPoint } from './transformed-point.ts';
import { chosenPoint, wantedPoint } from './wanted-point.ts';

export interface DrillPoint extends TransformedPoint {
  /** By key in the source, why the drill does without it. */
  readonly without: ReadonlyMap<string, string>;
  /** Names of the drill's namespaces, with the labels that they need. */
  readonly places: ReadonlyMap<string, Readonly<Record<string, string>>>;
}

export const isDrillPoint = (point: TransformedPoint): point is DrillPoint => 'places' in point;

export type DrillOptions = Pick<Drill, 'id' | 'namespaces' | 'customResources'>;

/** Names of the namespaces that have objects in a point, as in the source. */
export const namespacesIn = ({ objects }: Pick<PointManifest, 'objects'>): readonly string[] =>
  [...new Set(objects.flatMap(({ key }) => parseRefKey(key)?.namespace ?? []))].toSorted();

/**
 * @param transforms the user's own, which hold but for where namespaces go
 * @throws InvalidTransformsError
 */
export function drillPoint(
  point: OpenPoint,
  drill: DrillOptions,
  transforms: readonly TransformSpec[],
): DrillPoint {
  const allowed = new Set(drill.customResources);
  const without = leftOutOf(point, allowed);
  const removed = new Set(without.keys());
  const reduced: OpenPoint = {
    digest: point.digest,
    manifest: withoutShared(reduceManifest(point.manifest, removed, 'NotInDrill')),
    object: (key) => (removed.has(key) ? undefined : point.object(key)),
  };
  const moved = transformedPoint(reduced, drillTransforms(drill, transforms));
  const namesOf = namesIn(transforms);
  const readdress = readdressing(servicesIn(point, namesOf), addressesIn(drill, namesOf));
  const objects = new Map<string, KubeObject | undefined>();
  const object = (key: string): KubeObject | undefined => {
    if (objects.has(key)) return objects.get(key);
    const found = moved.object(key);
    const result = found && isolated(found, allowed);
    const made = result?.kind === 'isolated' ? readdress(result.object) : undefined;
    objects.set(key, made);
    return made;
  };
  const digestOf = (key: string): string | undefined => {
    const found = object(key);
    return found && objectDigest(found);
  };
  const labels = ([from, to]: readonly [string, string]) => [to, admissionLabels(from, point)] as const;
  const places = new Map([...namespacesOf(drill)].map(labels));
  return { ...moved, captured: point.manifest, object, objectDigest: digestOf, without, places };
}

/** What Pods are let in. By its other labels a namespace may be let into those that are at work. */
function admissionLabels(namespace: string, point: OpenPoint): Readonly<Record<string, string>> {
  const { labels = {} } = point.object(`Namespace/${namespace}`)?.metadata ?? {};
  return Object.fromEntries(
    Object.entries(labels).filter(([name]) => name.startsWith('pod-security.kubernetes.io/')),
  );
}

/** As an execution restores it: a test in a drill, all others as the transforms say. @throws InvalidTransformsError */
export const pointToRestore = (
  point: OpenPoint,
  leavingOut: LeavingOut,
  transforms: readonly TransformSpec[],
  drill: DrillOptions | undefined,
): TransformedPoint =>
  drill === undefined
    ? wantedPoint(point, leavingOut, transforms)
    : drillPoint(chosenPoint(point, leavingOut, transforms), drill, transforms);

const SHARED =
  'the whole cluster shares it: a test uses what the recovery region has of it, and never makes it';

function leftOutOf(point: OpenPoint, allowed: ReadonlySet<string>): ReadonlyMap<string, string> {
  return new Map(
    point.manifest.objects.flatMap(({ key }) => {
      const object = point.object(key);
      if (parseRefKey(key)?.namespace === undefined) return [[key, SHARED] as const];
      const result: Isolated | undefined = object && isolated(object, allowed);
      return result?.kind === 'left-out' ? [[key, result.reason] as const] : [];
    }),
  );
}

/** What a claim had on storage that both regions reach is at work: the drill gets an empty volume of its own. */
function withoutShared(manifest: PointManifest): PointManifest {
  const { volumes } = manifest;
  if (volumes === undefined) return manifest;
  const own = (volume: PointVolume): PointVolume => {
    const { volume: _had, ...rest } = volume;
    return isCopied(rest) ? rest : { ...rest, strategy: 'Exclude', onPurpose: true };
  };
  return { ...manifest, volumes: volumes.map(own) };
}

/** How objects differ in the drill. */
export function drillTransforms(
  drill: Pick<Drill, 'id' | 'namespaces'>,
  transforms: readonly TransformSpec[],
): readonly TransformSpec[] {
  const others = transforms.map((transform): TransformSpec => {
    const { namespaces: _renamed, ...rest } = transform;
    return rest;
  });
  const pairs = [...namespacesOf(drill)].map(([from, to]) => ({ from, to }));
  return pairs.length === 0 ? others : [...others, { name: 'antipode-drill', namespaces: pairs }];
}

type NamesOf = (namespace: string) => readonly string[];

/**
 * Of a namespace, its names in the source and in the recovery region: a patch may have given a text
 * the latter, and both lead into the drill. @throws InvalidTransformsError
 */
function namesIn(transforms: readonly TransformSpec[]): NamesOf {
  const { to } = compiledTransforms(transforms).namespaces;
  return (namespace) => [...new Set([namespace, to.get(namespace) ?? namespace])];
}

const addressesIn = (
  drill: Pick<Drill, 'id' | 'namespaces'>,
  namesOf: NamesOf,
): ReadonlyMap<string, string> =>
  new Map(
    // A name of the source goes before the same name of another in the recovery region.
    [...namespacesOf(drill)]
      .flatMap(([name, to]) => namesOf(name).map((one) => ({ one, name, to })))
      .toSorted((a, b) => Number(a.one === a.name) - Number(b.one === b.name))
      .map(({ one, to }) => [one, to]),
  );

const servicesIn = ({ manifest }: OpenPoint, namesOf: NamesOf) =>
  manifest.objects.flatMap(({ key }) => {
    const { group, kind, namespace, name } = parseRefKey(key) ?? {};
    return group === '' && kind === 'Service' && namespace !== undefined && name !== undefined
      ? namesOf(namespace).map((one) => ({ namespace: one, name }))
      : [];
  });
