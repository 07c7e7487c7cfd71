/** Chooses the classes for taking and importing a driver's snapshots. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DriverFacts } from '../../../domain/data/volumes/strategy.ts';

/**
 * Returns the class that the spec names, or else the driver's default or only class.
 * @param source name of the cluster, for messages
 */
export function snapshotClassFor(
  driver: string,
  requested: string | undefined,
  classes: readonly KubeObject[],
  source: string,
): DriverFacts['snapshotClass'] {
  const missing = (message: string) => ({ kind: 'missing' as const, message });
  const { all, standard } = classesOf(driver, classes);
  const name = requested ?? standard;
  if (name === undefined)
    return missing(
      all.length === 0
        ? `${source} has no VolumeSnapshotClass for ${driver}: create one`
        : `${source} has several VolumeSnapshotClasses for ${driver} (${all.join(', ')}) and none is the default: name one in spec.replication.volumes.snapshotClass`,
    );
  const named = classes.find(({ metadata }) => metadata.name === name);
  if (named === undefined)
    return missing(
      `${source} has no VolumeSnapshotClass ${name}, which spec.replication.volumes.snapshotClass names`,
    );
  if (!all.includes(name)) return missing(`VolumeSnapshotClass ${name} does not use the driver ${driver}`);
  // The parameters of Google's and Azure's disk drivers.
  const location =
    textAt(named, 'parameters', 'storage-locations') ?? textAt(named, 'parameters', 'location');
  return { kind: 'found', name, ...(location !== undefined && { location }) };
}

// Picks a driver's VolumeSnapshotClass or VolumeGroupSnapshotClass when the scenario names none.

const DEFAULT_CLASS_ANNOTATIONS = [
  'snapshot.storage.kubernetes.io/is-default-class',
  'groupsnapshot.storage.kubernetes.io/is-default-class',
];

/**
 * @param classes all of the same kind, for any driver
 * @returns the sorted names of the driver's classes, and as `standard` its default class, or else its only one
 */
export function classesOf(driver: string, classes: readonly KubeObject[]) {
  const matching = classes.filter((object) => textAt(object, 'driver') === driver);
  const all = matching.map(({ metadata }) => metadata.name).toSorted();
  const isDefault = ({ metadata: { annotations } }: KubeObject): boolean =>
    DEFAULT_CLASS_ANNOTATIONS.some((annotation) => annotations?.[annotation] === 'true');
  const defaults = matching.filter(isDefault).map(({ metadata }) => metadata.name);
  return { all, standard: defaults.toSorted()[0] ?? (all.length === 1 ? all[0] : undefined) };
}

/** Picks a class for importing existing snapshots. Any of the driver's classes has what it needs to read them. */
export function anyClassOf(driver: string, classes: readonly KubeObject[]): string | undefined {
  const { standard, all } = classesOf(driver, classes);
  return standard ?? all[0];
}
