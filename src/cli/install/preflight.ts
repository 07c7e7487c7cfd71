/** The checks that keep `install` from taking over another tool's objects, or from making stored data unreadable. */

import { arrayAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Keyring } from '../../domain/objects/point-format/recovery-key.ts';
import { parseManifestFile } from '../../replication/points/manifest-file.ts';
import type { CliContext } from '../context.ts';
import { checkRecoveryKey } from '../doctor/recovery-key.ts';
import { readInstalledKey, readKeyFile } from '../input/key-file.ts';
import type { Action, ActionList } from './actions.ts';
import type { Bucket } from './bucket.ts';
import { InstallError } from './error.ts';
import type { InstallOptions } from './options.ts';
import { planOwner } from './owner.ts';
import type { Plan } from './plan.ts';
import { isFromChart, type ReleaseName } from './releases.ts';
import type { Site, SiteOptions } from './sites.ts';
import { describe, liveObject, type Run } from './wait.ts';

export const belongsTo = (
  { name, namespace }: ReleaseName,
  { metadata: { annotations, labels } }: KubeObject,
): boolean =>
  annotations?.['meta.helm.sh/release-name'] === name &&
  annotations['meta.helm.sh/release-namespace'] === namespace &&
  labels?.['helm.toolkit.fluxcd.io/name'] === undefined;

/** @throws InstallError, KubeError */
export async function checkOwnership(
  { releases }: Pick<Plan, 'releases'>,
  { signal }: CliContext,
): Promise<void> {
  for (const release of releases)
    for (const object of release.objects) {
      // The chart leaves out the scenarios' namespace if it exists, which `helm template` cannot know.
      if (object.kind === 'Namespace' && !isFromChart(object)) continue;
      const live = await liveObject(release.site.cluster, object, signal);
      if (live !== undefined && !belongsTo(release, live))
        throw new InstallError(
          `${describe(live)} in ${release.site.context} is managed by another Helm release, a GitOps tool or kubectl. Update it there with the output of --print, or adopt it with helm upgrade --install --take-ownership (Helm 3.17 or newer)`,
        );
    }
}

interface Owners extends Pick<ActionList, 'actions' | 'warnings'> {
  /** The clusters whose tokens the actions revoke. */
  readonly revoked: readonly Site[];
}

/** Refuses a region of another installation, and records this one in the others. @throws InstallError, KubeError */
export async function planOwners(
  { operator, releases, registered }: Pick<Plan, 'operator' | 'releases' | 'registered'>,
  options: SiteOptions,
  run: Run,
): Promise<Owners> {
  const [actions, revoked, warnings]: [Action[], Site[], string[]] = [[], [], []];
  for (const { site, installed } of releases.filter((one) => one !== operator)) {
    const claim = { site, release: installed, objective: operator.site, registered };
    const owner = await planOwner(claim, options, run);
    actions.push(...owner.actions);
    if (owner.state !== 'taken-over') continue;
    revoked.push(site);
    if (site.role === 'also')
      warnings.push(`if ${site.context} is a region, connect it with ${run.name} region add`);
    if (arrayAt(installed?.values, 'trustedUsers').length > 0)
      warnings.push(`${site.context} keeps its value trustedUsers: remove the earlier operator from it`);
  }
  return { actions, warnings, revoked };
}

export interface KeyPlan {
  readonly action: 'keep' | 'save' | 'create' | 'install';
  readonly file: string;
}

/** @throws InstallError, KubeError */
export async function planKey(
  { operator, scenarios }: Plan,
  bucket: Bucket | undefined,
  { key }: InstallOptions,
  cli: CliContext,
): Promise<KeyPlan> {
  const file = key ?? 'recovery.key';
  const { site, namespace } = operator;
  const installed = await readInstalledKey(site.cluster, namespace, cli.signal);
  // The operator's own key counts once it is in a file.
  const isUnsaved = typeof installed?.keyring === 'object' && installed.keyring.unsaved !== undefined;
  const hasFile = (await cli.read(file)) !== undefined;
  if (isUnsaved && !hasFile) return { action: 'save', file };
  if (installed !== undefined) {
    const copy = isUnsaved ? file : key;
    const [{ state, message, remedy } = {}] = await checkRecoveryKey(site.cluster, namespace, copy, cli);
    if (state === 'Wrong') throw new InstallError([message, remedy ?? []].flat().join(': '));
    // An installation that has scenarios reports a missing key in their status, and must stay upgradable.
    if (scenarios.length === 0) await checkKeyFits(installed.keyring, 'the installed key', bucket);
    return { action: isUnsaved ? 'install' : 'keep', file };
  }
  if (hasFile) {
    await checkKeyFits(await readKeyFile(file, cli), file, bucket);
    return { action: 'install', file };
  }
  // The installation's own points from before it had a key stay readable.
  const point = bucket?.newestPoint;
  const isEncrypted =
    point && (await parseManifestFile(point.name, point.file, undefined)).kind === 'other-key';
  if (point !== undefined && (isEncrypted || scenarios.length === 0))
    throw new InstallError(
      'the bucket has recovery points that a new key could not read: pass --key with the existing key file, or add an unused prefix to --store',
    );
  return { action: 'create', file };
}

/** @throws InstallError unless the key opens the bucket's newest point */
async function checkKeyFits(
  keyring: Keyring | string,
  name: string,
  bucket: Bucket | undefined,
): Promise<void> {
  if (typeof keyring === 'string') throw new InstallError(`${keyring}. Pass --key with another file`);
  const point = bucket?.newestPoint;
  const manifest = point && (await parseManifestFile(point.name, point.file, keyring));
  if (manifest?.kind === 'other-key')
    throw new InstallError(
      `the bucket's newest recovery point is encrypted with ${manifest.key}, which ${name} lacks: use the file that has that key, or add an unused prefix to --store`,
    );
}
