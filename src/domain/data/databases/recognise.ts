/** Decides which containers may run a database, which profiles match them, and which PVCs have their data. Pure. */

import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { isWithin } from '../../base/paths.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { hasTerminated } from '../../objects/status.ts';
import { DETECT_SCRIPT } from './built-in.ts';

/** With the value `false` on a Pod, no profile applies to it. */
export const PROFILES_ANNOTATION = 'antipode.dev/database-profiles';

export interface Mount {
  readonly path: string;
  readonly subPath: string | undefined;
  /** Only the kubelet knows which folder of the volume this is. */
  readonly hasSubPathExpr?: true;
  /** The key of the PVC. Undefined for any other volume. */
  readonly claim: string | undefined;
}

export interface Candidate {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly spec: unknown;
  readonly volumes: readonly Mount[];
  /** The paths at which it mounts the PVCs in question. */
  readonly mounts: readonly string[];
}

/** Returns the containers that can write to one of these PVCs. A Job with a database's image is only a client. */
export function candidatesIn(pod: KubeObject, claims: ReadonlySet<string>): readonly Candidate[] {
  const { namespace = '', name, annotations, ownerReferences = [] } = pod.metadata;
  if (annotations?.[PROFILES_ANNOTATION] === 'false' || ownerReferences.some(({ kind }) => kind === 'Job'))
    return [];
  const mountOf = (mount: unknown): Mount => {
    const volume = arrayAt(pod.spec, 'volumes').find((one) => textAt(one, 'name') === textAt(mount, 'name'));
    const pvc =
      at(mount, 'readOnly') === true ? undefined : textAt(volume, 'persistentVolumeClaim', 'claimName');
    return {
      path: (textAt(mount, 'mountPath') ?? '').replace(/\/$/, ''),
      subPath: textAt(mount, 'subPath'),
      ...((textAt(mount, 'subPathExpr') ?? '') !== '' && { hasSubPathExpr: true }),
      claim: pvc && `PersistentVolumeClaim/${namespace}/${pvc}`,
    };
  };
  const sidecars = arrayAt(pod.spec, 'initContainers').filter((one) => at(one, 'restartPolicy') === 'Always');
  return [...arrayAt(pod, 'spec', 'containers'), ...sidecars].flatMap((spec) => {
    const volumes = arrayAt(spec, 'volumeMounts').map(mountOf);
    const mounts = volumes.filter(({ claim = '' }) => claims.has(claim)).map(({ path }) => path);
    const container = textAt(spec, 'name') ?? '';
    return mounts.length === 0 ? [] : [{ namespace, pod: name, container, spec, volumes, mounts }];
  });
}

/** Finds the Pod that runs a restored database. Only a StatefulSet's Pods keep their names. */
export function podOfDatabase(
  { claim, pod, container }: Pick<Candidate, 'pod' | 'container'> & { readonly claim: string },
  pods: readonly KubeObject[],
): KubeObject | undefined {
  const claims = new Set([claim]);
  const users = pods.filter(
    (one) => !hasTerminated(one) && candidatesIn(one, claims).some((each) => each.container === container),
  );
  return users.find(({ metadata }) => metadata.name === pod) ?? users[0];
}

/** Returns the innermost mount that contains the path. */
export const mountAt = <M extends Mount>(
  path: string,
  { volumes }: { readonly volumes: readonly M[] },
): M | undefined =>
  volumes
    .filter((mount) => isWithin(path, [mount.path]))
    .toSorted((a, b) => b.path.length - a.path.length)[0];

/**
 * Adds the mounts that the Pod's spec does not show: a `VOLUME` of the image hides that folder of a PVC.
 * @param lines the output of {@link detectCommand}
 */
export function withActualMounts(candidate: Candidate, lines: readonly string[]): Candidate {
  const hidden = lines
    .flatMap((line) => /^mount (\/.+)/.exec(line)?.[1] ?? [])
    .map((path) => path.replaceAll('\\040', ' '))
    .filter((path) => !candidate.volumes.some((mount) => mount.path === path))
    .map((path) => ({ path, subPath: undefined, claim: undefined }));
  return { ...candidate, volumes: [...candidate.volumes, ...hidden] };
}

const baseName = (path = ''): string => path.slice(path.lastIndexOf('/') + 1);

export const hasPortOf = ({ match }: DatabaseProfile, { spec }: Pick<Candidate, 'spec'>): boolean =>
  arrayAt(spec, 'ports').some((port) => match?.ports?.includes(numberAt(port, 'containerPort') ?? 0));

/** Recognises a database without running anything. */
export function matchesSpec(profile: DatabaseProfile, candidate: Pick<Candidate, 'spec'>): boolean {
  const { images = [], processes = [], variables = [] } = profile.match ?? {};
  const [image = ''] = baseName(textAt(candidate.spec, 'image')).split(/[:@]/);
  const [program] = [...arrayAt(candidate.spec, 'command'), ...arrayAt(candidate.spec, 'args')];
  return (
    hasPortOf(profile, candidate) ||
    arrayAt(candidate.spec, 'env').some((variable) => variables.includes(textAt(variable, 'name') ?? '')) ||
    images.some((pattern) => matchesWildcard(pattern, image)) ||
    (typeof program === 'string' && processes.includes(baseName(program)))
  );
}

export function detectCommand(profiles: readonly DatabaseProfile[], { mounts }: Candidate): string[] {
  const patterns = new Set(profiles.flatMap(({ match }) => match?.files ?? []));
  return ['sh', '-c', DETECT_SCRIPT, 'antipode', mounts.join('\n'), ...patterns];
}

/** Linux truncates the name of a process. */
const MAX_PROCESS_NAME = 15;

/** @param lines the output of {@link detectCommand} */
export function matchesDetected(
  profile: DatabaseProfile,
  candidate: Candidate,
  lines: readonly string[],
): boolean {
  const { processes = [], files = [] } = profile.match ?? {};
  const signs = [
    ...processes.map((name) => `process ${name.slice(0, MAX_PROCESS_NAME)}`),
    ...files.map((pattern) => `file ${pattern}`),
  ];
  return signs.length === 0 ? matchesSpec(profile, candidate) : signs.some((sign) => lines.includes(sign));
}
