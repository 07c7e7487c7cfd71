/** Picks a driver's VolumeSnapshotClass or VolumeGroupSnapshotClass when the scenario names none. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

const DEFAULT_CLASS_ANNOTATIONS = [
  'snapshot.storage.kubernetes.io/is-default-class',
  'groupsnapshot.storage.kubernetes.io/is-default-class',
];

export interface DriverClasses {
  /** Names, sorted. */
  readonly all: readonly string[];
  /** The driver's default class, or else its only one. */
  readonly standard: string | undefined;
}

/** @param classes all of the same kind, for any driver */
export function classesOf(driver: string, classes: readonly KubeObject[]): DriverClasses {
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
