/**
 * Makes a database Pod that needs its operator run without it, so that a DR test can read its data. The profile's script
 * `standalone` replaces the operator's program. Pure.
 */
import { arrayAt, type Fields, fieldsAt, isFields, omit } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { databasesIn } from '../../data/databases/test-coverage.ts';
import { claimsOf } from '../../data/startup/members.ts';
import type { PointDatabase, PointVolume } from '../../objects/point-format/point.ts';

/** The operator's program answers the probes, and runs the hooks. */
const OPERATED_FIELDS = ['args', 'lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'];

export const standaloneCommand = (script: string, paths: readonly string[]): readonly string[] => [
  'sh',
  '-ec',
  `PATHS=$1\n${script}`,
  'antipode',
  paths.join('\n'),
];

/** Keeps only the containers whose database has that script. @returns undefined if there is none */
export function standalonePod(
  pod: KubeObject,
  volumes: readonly PointVolume[],
  profiles: readonly DatabaseProfile[],
): KubeObject | undefined {
  const claims = claimsOf(pod);
  const databases = [...databasesIn(volumes.filter(({ claim }) => claims.includes(claim))).values()];
  const scriptOf = ({ profile }: PointDatabase): string =>
    profiles.find(({ name }) => name === profile)?.standalone ?? '';
  const containers = arrayAt(pod, 'spec', 'containers')
    .filter(isFields)
    .flatMap((container): Fields[] => {
      const database = databases.find(
        (one) => one.container === container['name'] && !one.hasNoShell && scriptOf(one) !== '',
      );
      if (database === undefined) return [];
      // The kubelet expands `$(NAME)` in a command, and reduces `$$` to `$`.
      const command = standaloneCommand(scriptOf(database), database.paths).map((word) =>
        word.replaceAll('$', '$$$$'),
      );
      return [{ ...omit(container, OPERATED_FIELDS), command }];
    });
  const spec = omit(fieldsAt(pod, 'spec'), ['initContainers', 'readinessGates']);
  if (containers.length === 0) return undefined;
  return { ...pod, spec: { ...spec, containers, automountServiceAccountToken: false } };
}
