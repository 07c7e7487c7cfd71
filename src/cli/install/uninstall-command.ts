/** `antipode uninstall`: lists what Antipode has created in each cluster, asks, and removes it. It never opens the bucket. */
import type { KubeObject } from '../../api/object.ts';
import { FENCE_LABEL, KEPT_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { storedExecution } from '../../api/v1alpha1/stored.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import { listRestoreRecords } from '../../recovery/pvc-restore/record.ts';
import type { AddCommand } from '../connection/with-objective.ts';
import { done } from '../output/outcome.ts';
import { type Action, type ActionList, confirmAndPerform } from './actions.ts';
import { objectiveItems, ownResources, regionItems, type UninstallOptions } from './inventory.ts';
import { lastCopiesIn } from './last-copies.ts';
import { forgetOwner, planOwner } from './owner.ts';
import { isRegionOf, regionsOutside } from './plan.ts';
import { findRelease } from './releases.ts';
import { type Site, withSiteOptions, withSites } from './sites.ts';
import type { Item } from './undo-moves.ts';
import { describe, type Run, removeAll } from './wait.ts';

export const addUninstallCommand: AddCommand = (program, cli, ended) => {
  withSiteOptions(program.command('uninstall'), false)
    .description('Remove Antipode from all clusters; keeps data and fences by default')
    .option('--delete-data', 'also delete the recovery key, snapshots, and pre-filled and retained volumes')
    .option(
      '--remove-fences',
      'also remove fences and resume Flux and Argo CD, which starts applications in the regions that they have left',
    )
    .option(
      '--force',
      'continue despite a running execution, an unfenced region or a region that is not named',
    )
    .action(async (options: UninstallOptions) => {
      const uninstall = (objective: Site, others: readonly Site[], run: Run) =>
        confirmAndPerform('uninstall', () => uninstallActions(objective, others, options, run), options, run);
      ended(await withSites(options, cli, uninstall));
    });
};

function namesByKind(objects: readonly KubeObject[]): readonly string[] {
  const names = (alike: readonly KubeObject[]) => alike.map(({ metadata }) => metadata.name);
  return [...Map.groupBy(objects, ({ kind }) => kind)].map(
    ([kind, all]) => `${kind}: ${firstFew(names(all), 3)}`,
  );
}

/**
 * The operator keeps working until it is stopped, so the items are read once more. That only narrows an action, unless
 * its item is changing.
 * @param isBusy an operator may still create the changing items that are empty now
 */
function removals(
  site: Site,
  { items: all, read }: { readonly items: readonly Item[]; readonly read: () => Promise<readonly Item[]> },
  isBusy: boolean,
  run: Run,
): readonly Action[] {
  const items = all.filter(
    ({ objects, isChanging, isKept }) => objects.length > 0 || (isBusy && isChanging && !isKept),
  );
  let latest: readonly Item[] | undefined;
  const actions = items.map(
    ({ what, objects, isKept, isChanging, details = namesByKind(objects) }): Action => {
      if (isKept) return { site, text: `keep ${what}`, details };
      const uids = new Set(objects.map(({ metadata }) => metadata.uid));
      const perform = async () => {
        latest ??= await read();
        const item = latest.find((one) => one.what === what && !one.isKept);
        const agreed = item?.objects.filter(({ metadata }) => isChanging || uids.has(metadata.uid)) ?? [];
        if (agreed.length > 0) await (item?.remove?.(agreed) ?? removeAll(site.cluster, agreed, run));
      };
      return { site, text: `remove ${what}`, details, basis: isChanging ? [] : [...uids], perform };
    },
  );
  return actions.length === 0 ? [{ site, text: 'nothing found' }] : actions;
}

/** Work that only the operator can finish. */
function unfinishedWork(object: KubeObject): readonly string[] {
  if (object.kind === 'DRExecution' && !isEndPhase(storedExecution(object).status?.phase))
    return [
      `${describe(object)} has not ended: wait for it, or cancel it. If an interrupted uninstall has stopped the operator, run install first`,
    ];
  const fenced = conditionOf(object, 'Fenced');
  return fenced === undefined || fenced.status === 'True'
    ? []
    : [
        `${describe(object)} is not fenced, and nothing would fence it later (split-brain risk): ${fenced.message}`,
      ];
}

/** @throws KubeError */
async function workInProgress(
  objective: Site,
  others: readonly Site[],
  run: Run,
): Promise<readonly string[]> {
  const work = (await ownResources(objective.cluster, run)).flatMap(unfinishedWork);
  for (const { cluster, context } of others)
    if ((await listRestoreRecords(cluster, run.signal)).length > 0)
      work.push(`a PVC restore is not finished in ${context}: wait for the operator to clean it up`);
  return work;
}

const isRegion = ({ kind }: KubeObject): boolean => kind === 'RegionHealth';

interface Removal {
  /** They come before any removal, after which the objective cluster no longer shows that the region was its own. */
  readonly first: readonly Action[];
  readonly actions: readonly Action[];
  readonly obstacles: readonly string[];
}

/** Removes Antipode from one region or observer. @param resources the objective cluster's. @throws InstallError, KubeError */
export async function regionRemoval(
  site: Site,
  { objective, resources }: { readonly objective: Site; readonly resources: readonly KubeObject[] },
  options: UninstallOptions,
  run: Run,
): Promise<Removal> {
  const release = await findRelease(site, run);
  const registered = resources.filter(isRegion);
  const owner = await planOwner({ site, release, objective, registered }, options, run);
  const isObserver = release?.values['part'] === 'observer';
  const isConnected = registered.some((region) => isRegionOf(site, region));
  const read = () =>
    isObserver
      ? objectiveItems(site, release, async () => undefined, options, run)
      : regionItems(site, release, objective.uid, options, run);
  const items = await read();
  const actions = removals(site, { items, read }, isConnected || isObserver, run);
  // Fences and retained volumes name only their scenario. An interrupted command has passed this check.
  const known = resources.flatMap(({ kind, metadata: { namespace = '', name } }) =>
    kind === 'DRScenario' ? scenarioLabel({ namespace, name }) : [],
  );
  const obstacles = items
    .flatMap(({ objects, isKept }) => (isKept || !isConnected ? [] : objects))
    .filter(({ metadata: { labels = {} } }) =>
      [labels[FENCE_LABEL], labels[KEPT_LABEL]].some((one) => one !== undefined && !known.includes(one)),
    )
    .map(
      (one) =>
        `${describe(one)} in ${site.context} belongs to no scenario in ${objective.context}, so another installation may need it`,
    );
  return owner.state === 'unused'
    ? { first: [], actions, obstacles }
    : { first: owner.actions, actions: [...actions, forgetOwner(site, run)], obstacles };
}

async function uninstallActions(
  objective: Site,
  others: readonly Site[],
  options: UninstallOptions,
  run: Run,
): Promise<ActionList> {
  const resources = await ownResources(objective.cluster, run);
  const release = await findRelease(objective, run);
  const regions: Removal[] = [];
  for (const site of others) regions.push(await regionRemoval(site, { objective, resources }, options, run));
  const obstacles = [
    ...regions.flatMap((region) => region.obstacles),
    ...(await workInProgress(objective, others, run)),
    ...regionsOutside(others, resources.filter(isRegion)).map(
      (name) =>
        `region ${name} would keep its ServiceAccount and permissions: pass its context as --source, --recovery or --also`,
    ),
  ];
  const last: string[] = [];
  const scenarios = resources.filter(({ kind }) => kind === 'DRScenario');
  for (const site of options.deleteData ? others : []) {
    const region = resources.filter(isRegion).find((one) => isRegionOf(site, one));
    const found = await lastCopiesIn(region?.metadata.name ?? '', site.cluster, scenarios, run);
    last.push(...found.map((text) => `in ${site.context}, ${text}`));
  }
  const refusal = (found: readonly string[]) =>
    found.length === 0 || options.force
      ? undefined
      : `${firstFew(found, 3, '. ')}. To uninstall anyway, pass --force`;
  const lateRefusal = async () => refusal(await workInProgress(objective, others, run));
  const read = () => objectiveItems(objective, release, lateRefusal, options, run);
  const bucket = `keep the bucket${options.deleteData ? ', which only your own copy of the recovery key will open' : ''}`;
  const namespaces =
    'the namespaces of the releases and scenarios remain, because they may hold objects of yours';
  return {
    actions: [
      ...regions.flatMap(({ first }) => first),
      ...removals(objective, { items: await read(), read }, release !== undefined, run),
      { site: objective, text: bucket },
      ...regions.flatMap(({ actions }) => actions),
    ],
    warnings: [...last, ...(options.force ? obstacles : [])],
    refusal: refusal(obstacles),
    outcome: () => done('Antipode is uninstalled.\n', [namespaces]),
  };
}
