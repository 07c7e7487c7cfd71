/** Reads the clusters, and works out the releases and regions that `install` will set up. It changes nothing. */

import { arrayAt, at, definedFields, type Fields, fieldsAt, pick, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { CHECK_LABEL } from '../../api/ownership.ts';
import { GROUP, objectName } from '../../api/v1alpha1/common.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { storedRegion } from '../../api/v1alpha1/stored.ts';
import { CHECK_NAMESPACE } from '../../domain/objects/own-names.ts';
import { covers, writtenRules } from '../../domain/records/access/grant.ts';
import { listOf } from '../../system/kube/requests.ts';
import { NODES } from '../../system/kube/resource-types.ts';
import type { CliContext } from '../context.ts';
import { listSuccessors } from '../emergency/journal.ts';
import type { RegionOptions } from '../region/options.ts';
import { regionSpec } from '../region/spec.ts';
import { isAbsent, isConnectedTo, type Known, planAbsent, withKnownName } from './absent-region.ts';
import { policyOf, rulesFor, type Users, withAdministrators } from './access.ts';
import { bucketIn, givenBucket, readGiven, withStore } from './bucket.ts';
import { InstallError } from './error.ts';
import { givenFor, type InstallOptions, type ReleaseOptions } from './options.ts';
import {
  accountIn,
  findRelease,
  type InstalledRelease,
  installedManifest,
  objectsIn,
  type ReleaseName,
  renderRelease,
} from './releases.ts';
import type { Site } from './sites.ts';
import {
  keptValues,
  mergeValues,
  parseValuesFile,
  publishedRepository,
  type Scoped,
  upgradeObstacle,
} from './values.ts';

export interface PlannedRelease extends ReleaseName {
  readonly installed: InstalledRelease | undefined;
  readonly values: Fields;
  readonly manifest: string;
  readonly objects: readonly KubeObject[];
  /** Those of the installed release. */
  readonly earlierObjects: readonly KubeObject[];
}

export interface PlannedRegion {
  readonly name: string;
  readonly release: PlannedRelease;
  readonly existing: KubeObject | undefined;
  /** For `region add`. */
  readonly options: RegionOptions;
  readonly spec: Fields;
}

export interface Plan extends Known {
  readonly operator: PlannedRelease;
  /** In the order of an upgrade: the CRDs and the operator, then the movers that read, then the one that writes. */
  readonly releases: readonly PlannedRelease[];
  readonly source: PlannedRegion;
  /** Undefined if that region has no cluster. */
  readonly recovery: PlannedRegion | undefined;
  readonly recoveryName: string;
  /** The RegionHealth to create for it then. */
  readonly absentRegion: KubeObject | undefined;
  /** The source comes first. */
  readonly regions: readonly PlannedRegion[];
  readonly scenarios: readonly KubeObject[];
  /** The installation's bucket. Undefined if its store is a PVC. */
  readonly store: StoreSpec | undefined;
}

/** @throws InstallError, KubeError */
export async function makePlan(
  objective: Site,
  clusters: readonly Site[],
  options: InstallOptions,
  cli: CliContext,
): Promise<Plan> {
  const given = await givenValues(options, cli);
  const [registered, scenarios, policies] = await Promise.all([
    listOwn(objective, 'RegionHealth', cli),
    listOwn(objective, 'DRScenario', cli),
    listOwn(objective, 'DRPolicy', cli),
  ]);
  const home = clusters.find(({ role }) => role === 'source');
  const recovered = home ? await listSuccessors(home.cluster, CHECK_NAMESPACE, cli.signal) : [];
  const others = clusters.map((site) => withKnownName(site, registered, recovered));
  const shared = others.find(({ uid }) => uid === objective.uid);
  const name = shared ? 'antipode-operator' : 'antipode';
  const operator = await planRelease(
    { site: objective, name, namespace: options.operatorNamespace },
    {
      initial: shared
        ? {
            [shared.role === 'source' ? 'allowSourceRegion' : 'allowRecoveryRegion']: true,
            regionIdentities: { [regionName(shared, registered)]: { provider: 'InCluster' } },
          }
        : {},
      given,
      complete: (draft) =>
        operatorValues(draft, { registered, users: [...scenarios, ...policies] }, options, cli),
    },
    cli,
  );
  const releases = [operator];
  for (const site of others) releases.push(await planRegionRelease(site, operator, given, cli));
  const region = (role: 'source' | 'recovery') => {
    const release = releases.find(({ site }) => site.role === role);
    const access = rulesFor(role, operator, recovered);
    return release && planRegion(release, operator, registered, { ...options, access }, cli);
  };
  const [source, recovery] = [await region('source'), await region('recovery')];
  if (source === undefined) throw new InstallError('pass --source with the context of that region');
  if (source.name === recovery?.name)
    throw new InstallError(
      `both regions would be named ${source.name}: pass --recovery NAME=CONTEXT with another name`,
    );
  const otherRegions = regionsOutside(others, registered);
  const absent = recovery
    ? undefined
    : planAbsent(
        source,
        { registered, otherRegions, recovered },
        source.existing === undefined
          ? rulesFor('recovery', operator, recovered)
          : writtenRules(source.existing['spec']),
      );
  return {
    operator,
    releases,
    source,
    recovery,
    recoveryName: recovery?.name ?? absent?.name ?? '',
    absentRegion: absent?.manifest,
    regions: recovery ? [source, recovery] : [source],
    otherRegions,
    registered,
    scenarios,
    recovered,
    store: bucketIn(operator.values),
  };
}

function operatorValues(
  { namespace, installed, values, own }: DraftRelease,
  { registered, users }: Pick<Users, 'registered' | 'users'>,
  options: InstallOptions,
  cli: CliContext,
): Fields {
  const opened = withAdministrators(
    { namespace, values },
    { installed, namespace: options.namespace, registered, users },
  );
  const { administrators } = policyOf({ namespace, values: opened });
  return withStore(opened, {
    given: givenBucket(options, cli),
    options,
    own,
    users: users.filter(({ metadata }) => covers(administrators, metadata.namespace ?? '')),
  });
}

export const givenValues = async (
  { image, values = [], set = [] }: ReleaseOptions,
  cli: CliContext,
): Promise<readonly Scoped<Fields>[]> => [
  ...(image === undefined ? [] : [{ role: undefined, value: image }]),
  ...(await Promise.all(
    values.map(async ({ role, value: file }) => ({
      role,
      value: parseValuesFile(file, await readGiven(file, cli.read)),
    })),
  )),
  ...set,
];

export const listOwn = (
  { cluster }: Site,
  kind: string,
  { signal }: CliContext,
): Promise<readonly KubeObject[]> =>
  listOf(cluster, { group: GROUP, kind }, { labelSelector: `!${CHECK_LABEL}` }, signal);

/** @param operator undefined in an emergency recovery. @throws InstallError, KubeError */
export function planRegionRelease(
  site: Site,
  operator: PlannedRelease | undefined,
  given: readonly Scoped<Fields>[],
  cli: CliContext,
): Promise<PlannedRelease> {
  const isShared = operator !== undefined && site.uid === operator.site.uid;
  const initial = { part: site.role, ...pick(operator?.values, ['image']) };
  const name = isShared && operator.name === 'antipode' ? 'antipode-recovery' : 'antipode';
  const isInCluster =
    isShared &&
    Object.values(fieldsAt(operator.values, 'regionIdentities') ?? {}).some(
      (one) => at(one, 'provider') === 'InCluster',
    );
  const trusted = isInCluster
    ? `system:serviceaccount:${operator.namespace}:${accountIn(operator.manifest)}`
    : undefined;
  return planRelease({ site, name, namespace: CHECK_NAMESPACE }, { initial, given, trusted }, cli);
}

/** The operator records a cluster's UID only once it has reached it. */
export function isRegionOf({ uid, givenName, context }: Site, region: KubeObject): boolean {
  const recorded = isAbsent(region) ? undefined : storedRegion(region).status?.clusterUid;
  return recorded === undefined ? region.metadata.name === (givenName ?? context) : recorded === uid;
}

export const regionsOutside = (
  sites: readonly Site[],
  registered: readonly KubeObject[],
): readonly string[] =>
  registered
    .filter((region) => !isAbsent(region) && !sites.some((site) => isRegionOf(site, region)))
    .map(({ metadata }) => metadata.name);

interface DraftRelease extends Pick<PlannedRelease, 'namespace' | 'installed' | 'values'> {
  /** The values from --set and --values. */
  readonly own: Fields;
}

interface WantedValues {
  /** Apply only to a new release. */
  readonly initial: Fields;
  readonly given: readonly Scoped<Fields>[];
  /** The operator's user name in a region that shares its cluster. An existing release must trust it too. */
  readonly trusted?: string | undefined;
  /** Returns the values with those that depend on the installation. */
  readonly complete?: (draft: DraftRelease) => Fields;
}

export async function planRelease(
  fresh: ReleaseName,
  { initial, given, trusted, complete = ({ values }) => values }: WantedValues,
  cli: CliContext,
): Promise<PlannedRelease> {
  const { site } = fresh;
  const installed = await findRelease(site, cli);
  if (installed === undefined && site.role === 'also')
    throw new InstallError(
      `--also ${site.context} has no release to upgrade: to add a region, pass it as --source or --recovery`,
    );
  const { name, namespace } = installed ?? fresh;
  const own = mergeValues(...givenFor(site.role, given));
  const obstacle = installed && upgradeObstacle(installed, own);
  if (obstacle !== undefined) throw new InstallError(`release ${name} in ${site.context} ${obstacle}`);
  const kept = installed === undefined ? initial : keptValues(installed);
  const merged = complete({ namespace, installed, own, values: mergeValues(kept, own) });
  const values = trusted
    ? { ...merged, trustedUsers: [...new Set([...arrayAt(merged, 'trustedUsers'), trusted])] }
    : merged;
  if (((values['part'] ?? 'operator') === 'operator') !== (site.role === 'objective'))
    throw new InstallError(
      `the value part does not suit --${site.role} ${site.context}: remove it from --set and --values`,
    );
  const manifest = await renderRelease({ site, name, namespace }, values, cli);
  const objects = objectsIn(manifest);
  const repository = textAt(values, 'image', 'repository') ?? publishedRepository(objects);
  if (repository === undefined)
    throw new InstallError(
      `${site.context} has no Helm release of the operator: pass --image to install it there, or correct --objective`,
    );
  const withImage = mergeValues(values, { image: { repository } });
  const earlierObjects = installed === undefined ? [] : objectsIn(await installedManifest(installed, cli));
  return { site, name, namespace, installed, values: withImage, manifest, objects, earlierObjects };
}

function regionName(site: Site, registered: readonly KubeObject[]): string {
  const name =
    site.givenName ?? registered.find((one) => isRegionOf(site, one))?.metadata.name ?? site.context;
  if (objectName.safeParse(name).success) return name;
  throw new InstallError(
    `"${name}" cannot be the name of a region: pass --${site.role} NAME=${site.context}, with a name such as eu-west`,
  );
}

export async function planRegion(
  release: PlannedRelease,
  operator: PlannedRelease,
  registered: readonly KubeObject[],
  given: ReleaseOptions & { readonly access?: RegionOptions['access'] | undefined },
  cli: CliContext,
): Promise<PlannedRegion> {
  const { role, context, cluster } = release.site;
  const name = regionName(release.site, registered);
  const existing = registered.find(({ metadata }) => metadata.name === name);
  if (existing !== undefined && !isRegionOf(release.site, existing))
    throw new InstallError(
      `region ${name} is connected to a different cluster than ${context}: check --${role}. If the cluster was rebuilt, install the chart there with Helm and run ${cli.name} region add --replace`,
    );
  const twin = registered.find((one) => one !== existing && isConnectedTo(release.site, one));
  if (twin !== undefined && role === 'recovery')
    throw new InstallError(`${context} is already the region ${twin.metadata.name}: check --${role}`);
  const wasAbsent = existing !== undefined && isAbsent(existing);
  const { kubeconfig, as, asGroup, timeout, failureFor, access } = given;
  const probe = givenFor(role, given.probe);
  const [server, region] = [given.server, given.nodeRegion].map((one) => givenFor(role, one).at(-1));
  const options: RegionOptions = {
    kubeconfig,
    as,
    asGroup,
    timeout,
    context,
    objectiveContext: operator.site.context,
    operatorNamespace: operator.namespace,
    serviceAccount: accountIn(release.manifest),
    serviceAccountNamespace: release.namespace,
    output: 'text',
    wait: true,
    ...(existing === undefined && access && { access }),
    ...(wasAbsent && { replace: true }),
    ...(existing === undefined &&
      fieldsAt(operator.values, 'regionIdentities', name) && { auth: 'identity' }),
    ...(probe.length > 0 && { probe }),
    ...definedFields({ server, region }),
    ...(failureFor !== undefined && role === 'source' && { failureFor }),
  };
  const spec = regionSpec(options, {
    name,
    nodes: (await cluster.list(NODES, {}, cli.signal)).items,
    clusterRef: { secretName: `${name}-kubeconfig`, key: 'kubeconfig' },
    storedRegion: existing && !wasAbsent ? storedRegion(existing).spec?.region : undefined,
  });
  if (typeof spec === 'string')
    throw new InstallError(`${context}: ${spec.replace('--region', `--node-region ${role}:LABEL`)}`);
  return { name, release, existing, options, spec: spec.fields };
}

export const hasMover = ({ values }: PlannedRelease): boolean =>
  ['source', 'recovery'].includes(textAt(values, 'part') ?? '') && at(values, 'mover', 'enabled') !== false;
