/** Chooses the VolumeSnapshotClass for taking a driver's snapshots. */
import { fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DriverFacts } from '../../../domain/data/volumes/strategy.ts';
import { classesOf } from './driver-class.ts';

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
  const found = (name: string) => {
    const parameters = fieldsAt(
      classes.find(({ metadata }) => metadata.name === name),
      'parameters',
    );
    // The parameters of Google's and Azure's disk drivers.
    const location = textAt(parameters, 'storage-locations') ?? textAt(parameters, 'location');
    return { kind: 'found' as const, name, ...(location !== undefined && { location }) };
  };
  if (requested !== undefined) {
    const named = classes.find(({ metadata }) => metadata.name === requested);
    if (named === undefined)
      return missing(
        `${source} has no VolumeSnapshotClass ${requested}, which spec.replication.volumes.snapshotClass names`,
      );
    if (textAt(named, 'driver') !== driver)
      return missing(`VolumeSnapshotClass ${requested} does not use the driver ${driver}`);
    return found(requested);
  }
  const { all, standard: defaultClass } = classesOf(driver, classes);
  if (defaultClass !== undefined) return found(defaultClass);
  return missing(
    all.length === 0
      ? `${source} has no VolumeSnapshotClass for ${driver}: create one`
      : `${source} has several VolumeSnapshotClasses for ${driver} (${all.join(', ')}) and none is the default: name one in spec.replication.volumes.snapshotClass`,
  );
}
