/** Records in a region which objective cluster it serves, so that no other installation uses or removes it by mistake. */
import { textAt } from '../../api/fields.ts';
import { type KubeObject, namespaceObject } from '../../api/object.ts';
import { CHECK_NAMESPACE, isFenceAgent } from '../../domain/objects/own-names.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import { CONFIG_MAPS, SERVICE_ACCOUNTS } from '../../system/kube/resource-types.ts';
import { findTokenSecret } from '../region/token.ts';
import type { Action } from './actions.ts';
import { InstallError } from './error.ts';
import { isRegionOf } from './plan.ts';
import { accountIn, type InstalledRelease, installedManifest, isFromChart, objectsIn } from './releases.ts';
import type { Site, SiteOptions } from './sites.ts';
import { type Run, removeAll } from './wait.ts';

/** Not in the release's namespace, which is unknown once the release is removed. */
const KEY = { namespace: CHECK_NAMESPACE, name: 'antipode-installation' };
const RECORD = { apiVersion: 'v1', kind: CONFIG_MAPS.kind, metadata: KEY };

interface Claim {
  readonly site: Site;
  readonly release: InstalledRelease | undefined;
  readonly objective: Site;
  /** The RegionHealths in the objective cluster. */
  readonly registered: readonly KubeObject[];
}

interface Ownership {
  /** `unrecorded`: Helm or an earlier version has set it up, and the objective cluster is connected to it. */
  readonly state: 'unused' | 'unrecorded' | 'recorded' | 'taken-over';
  /** Writes the record. It must come before any other lasting change in the region. */
  readonly actions: readonly Action[];
}

/** @throws InstallError if the region may serve another operator and is not taken over, KubeError */
export async function planOwner(
  { site, release, objective, registered }: Claim,
  { takeOver }: Pick<SiteOptions, 'takeOver'>,
  run: Run,
): Promise<Ownership> {
  const [{ cluster, context }, { signal }] = [site, run];
  const record = await cluster.get(CONFIG_MAPS, KEY, signal);
  const isOurs = (one: KubeObject | undefined) => textAt(one, 'data', 'objectiveCluster') === objective.uid;
  if (record !== undefined && isOurs(record)) return { state: 'recorded', actions: [] };
  const data = { objectiveCluster: objective.uid, context: objective.context };
  const create = async () => {
    for (const object of [namespaceObject(KEY.namespace), { ...RECORD, data }])
      await createIfAbsent(object, cluster, signal);
    // Of two commands that race, only one creates it.
    if (!isOurs(await cluster.get(CONFIG_MAPS, KEY, signal)))
      throw new InstallError(
        `another command has just given ${context} to another operator: check --objective`,
      );
  };
  // A GitOps tool leaves no Helm release.
  const labelSelector = 'app.kubernetes.io/component in (source,recovery)';
  const isUnused =
    release === undefined &&
    !(await cluster.list(SERVICE_ACCOUNTS, { labelSelector }, signal)).items.some(isFromChart);
  const isObserver = release?.values['part'] === 'observer';
  const isConnected = registered.some((one) => isObserver || isRegionOf(site, one));
  if (record === undefined && (isUnused || isConnected))
    return {
      state: isUnused ? 'unused' : 'unrecorded',
      actions: [
        { site, text: `record that it serves the operator in ${objective.context}`, perform: create },
      ],
    };
  const owner = record && `the operator in another cluster (context ${textAt(record, 'data', 'context')})`;
  if (!takeOver)
    throw new InstallError(
      `${context} ${owner ? `already serves ${owner}` : 'already has the chart, and may serve another operator'}, not one in ${objective.context}. Correct --objective. If no other operator will use it again, pass --take-over`,
    );
  const perform = async () => {
    // First, so that the record never names one operator while another has access.
    if (release !== undefined && !isObserver) await revokeTokens(release, run);
    if (record === undefined) return create();
    const { resourceVersion } = record.metadata;
    await cluster.mergePatch(CONFIG_MAPS, KEY, { metadata: { resourceVersion }, data }, signal);
  };
  const text = `take it over from ${owner ?? 'any other operator'}${release && !isObserver ? ', and revoke its tokens' : ''}`;
  return { state: 'taken-over', actions: [{ site, text, basis: record?.['data'], perform }] };
}

/** Helm creates the ServiceAccount again. With the old one, a new Secret of the same name could get the same token. */
async function revokeTokens(release: InstalledRelease, run: Run): Promise<void> {
  const { cluster } = release.site;
  const manifest = await installedManifest(release, run);
  const metadata = { namespace: release.namespace, name: accountIn(manifest) };
  // The agent's token would be invalid too, and its Secret lets the old operator order fences.
  await removeAll(cluster, objectsIn(manifest).filter(isFenceAgent), run);
  const token = await findTokenSecret(cluster, metadata, run.signal);
  await removeAll(cluster, [token ?? [], { apiVersion: 'v1', kind: 'ServiceAccount', metadata }].flat(), run);
}

/** It comes last, so that an interrupted `uninstall` still knows whose region this is. */
export const forgetOwner = (site: Site, run: Run): Action => ({
  site,
  text: 'remove the record of its operator',
  perform: () => removeAll(site.cluster, [RECORD], run),
});
