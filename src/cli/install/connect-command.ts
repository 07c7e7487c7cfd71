/** `antipode region connect` and `disconnect`: give a recovery region a cluster, and take it away. */

import type { Command } from 'commander';
import { fieldsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { storedExecution, storedRegion, storedScenario } from '../../api/v1alpha1/stored.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import { REGIONS, SECRETS } from '../../system/kube/resource-types.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { readLiveness } from '../connection/liveness.ts';
import type { AddCommand } from '../connection/with-objective.ts';
import { done } from '../output/outcome.ts';
import { isAbsent } from './absent-region.ts';
import { type ActionList, confirmAndPerform } from './actions.ts';
import { imageChecks, regionActions, releaseAction } from './apply.ts';
import { InstallError } from './error.ts';
import { type UninstallOptions } from './inventory.ts';
import { captureAll, isRecoveryRegionOf, lastCopiesIn } from './last-copies.ts';
import { type ReleaseOptions, withReleaseOptions } from './options.ts';
import { givenValues, isRegionOf, listOwn, planRegion, planRegionRelease, planRelease } from './plan.ts';
import { checkOwnership, planOwners } from './preflight.ts';
import { type Site, withObjectiveOptions, withSites } from './sites.ts';
import { regionRemoval } from './uninstall-command.ts';
import { describe, type Run, removeAll, waitUntil } from './wait.ts';

interface Request {
  readonly region: KubeObject;
  readonly registered: readonly KubeObject[];
  readonly objective: Site;
  readonly site: Site | undefined;
}

export const addConnectCommands: AddCommand = (program, cli, ended) => {
  const add = (verb: string, description: string, plan: typeof connectActions): Command =>
    withObjectiveOptions(program.command(verb).description(description))
      .argument('<name>', 'name of the recovery region')
      .action(async (name: string, options: ReleaseOptions) => {
        const list = async (objective: Site, [site]: readonly Site[], run: Run) => {
          const registered = await listOwn(objective, 'RegionHealth', cli);
          const region = registered.find(({ metadata }) => metadata.name === name);
          const known = registered.map(({ metadata }) => metadata.name).join(', ') || 'none';
          if (region === undefined)
            throw new InstallError(
              `${objective.context} has no region ${name} (it has ${known}): check the name and --objective`,
            );
          const named = site && { ...site, givenName: name };
          return plan({ region, registered, objective, site: named }, options, run);
        };
        const use = (objective: Site, others: readonly Site[], run: Run) =>
          confirmAndPerform(verb, () => list(objective, others, run), options, run);
        ended(await withSites(options, cli, use));
      });
  const connect = 'Install Antipode in a new cluster, and make it the cluster of a recovery region';
  withReleaseOptions(add('connect', connect, connectActions)).option(
    '--recovery <context>',
    'context of the new cluster',
  );
  add('disconnect', "Stop using a recovery region's cluster, before you delete it", disconnectActions)
    .option(
      '--recovery <context>',
      'context of that cluster, to also delete the release and the volumes there',
    )
    .option('--delete-data', 'continue although that cluster may have the last copy of some data');
};

/** Needs no source, which may be down. */
async function connectActions(
  { region, registered, objective, site }: Request,
  options: ReleaseOptions,
  run: Run,
): Promise<ActionList> {
  const { name } = region.metadata;
  if (site === undefined) throw new InstallError('pass --recovery with the context of the new cluster');
  if (!isRegionOf(site, region))
    throw new InstallError(
      `region ${name} has another cluster: first run ${run.name} region disconnect ${name}`,
    );
  const operator = await planRelease(
    { site: objective, name: 'antipode', namespace: options.operatorNamespace },
    { initial: {}, given: [] },
    run,
  );
  if (operator.installed?.version !== ANTIPODE_VERSION)
    throw new InstallError(
      `the operator has version ${operator.installed?.version}, and this CLI ${ANTIPODE_VERSION}: use the matching CLI`,
    );
  const release = await planRegionRelease(site, operator, await givenValues(options, run), run);
  const planned = await planRegion(release, operator, registered, options, run);
  const plan = { operator, releases: [release], registered };
  const owners = await planOwners(plan, options, run);
  await checkOwnership(plan, run);
  return {
    actions: [
      ...imageChecks(plan, run),
      ...owners.actions,
      releaseAction(release, run),
      ...regionActions(planned, false, objective, run),
    ],
    warnings: owners.warnings,
    outcome: () =>
      done(
        `${name} is connected, and its volumes are being filled. You can start a DR test or a failover now.\n`,
      ),
  };
}

/** Why the region's cluster is in use. */
function usesOf(
  name: string,
  scenarios: readonly KubeObject[],
  executions: readonly KubeObject[],
): readonly string[] {
  return scenarios.flatMap((scenario) => {
    const { metadata, spec, status } = storedScenario(scenario);
    const { activeRegion, attemptedPlacement } = status ?? {};
    const running = executions.filter(
      (one) =>
        spec?.recovery?.region === name &&
        one.metadata.namespace === metadata.namespace &&
        storedExecution(one).spec?.scenario === metadata.name &&
        !isEndPhase(storedExecution(one).status?.phase),
    );
    return [
      [activeRegion, attemptedPlacement?.active?.region].includes(name)
        ? `${describe(scenario)} runs there: move it first`
        : spec?.source?.region === name &&
          `it is the source of ${describe(scenario)}: change that scenario's regions first`,
      ...running.map((one) => `${describe(one)} has not ended: wait for it, or cancel it`),
    ].filter((text) => text !== false);
  });
}

async function disconnectActions(
  { region, registered, objective, site }: Request,
  options: UninstallOptions,
  run: Run,
): Promise<ActionList> {
  const [{ name }, { spec, status }, { cluster }] = [region.metadata, storedRegion(region), objective];
  if (status?.clusterUid === objective.uid)
    throw new InstallError(`the operator runs in ${name}: move it first`);
  if (site !== undefined && site.uid !== status?.clusterUid)
    throw new InstallError(`${site.context} is not the cluster of ${name}: check --recovery`);
  const [scenarios, executions] = await Promise.all([
    listOwn(objective, 'DRScenario', run),
    listOwn(objective, 'DRExecution', run),
  ]);
  const resources = [...registered, ...scenarios];
  const removal =
    site && (await regionRemoval(site, { objective, resources }, { ...options, deleteData: true }, run));
  // A cluster that is already deleted has nothing to lose, and must make way for another.
  const isThere =
    site !== undefined || (!isAbsent(region) && !['Failed', 'Unreachable'].includes(status?.verdict ?? ''));
  const backedUp = scenarios.filter((one) => isThere && isRecoveryRegionOf(name, one));
  const isStale =
    backedUp.length > 0 && (await readLiveness(cluster, options, run)).liveness.state === 'Stale';
  const last = isThere ? [...(await lastCopiesIn(name, site?.cluster, scenarios, run))] : [];
  if (isStale)
    last.unshift(
      'it may have the last copy of some data, because the operator is not running and no status is current',
    );
  const refusalOf = (found: readonly string[], isData: boolean): string =>
    `${name} is needed: ${firstFew(found, 3, '; ')}${isData ? '. To give that data up, pass --delete-data' : ''}`;
  const checkStore = async () => {
    const failures = await captureAll(backedUp, cluster, run);
    const current = await listOwn(objective, 'DRScenario', run);
    const found = [...failures, ...(await lastCopiesIn(name, site?.cluster, current, run))];
    if (found.length > 0) throw new InstallError(refusalOf(found, true));
  };
  const obstacles = [
    ...usesOf(name, scenarios, executions),
    ...(removal?.obstacles ?? []),
    ...(options.deleteData ? [] : last),
  ];
  const { secretName = `${name}-kubeconfig`, key = 'kubeconfig' } = spec?.clusterRef ?? {};
  const metadata = { namespace: options.operatorNamespace, name: secretName };
  const perform = async () => {
    await cluster.mergePatch(REGIONS, { name }, { spec: { clusterRef: null, probes: null } }, run.signal);
    const secret = await cluster.get(SECRETS, metadata, run.signal);
    // Other regions can have their kubeconfigs in the same Secret.
    if (Object.keys(fieldsAt(secret, 'data') ?? {}).some((other) => other !== key))
      await cluster.mergePatch(SECRETS, metadata, { data: { [key]: null } }, run.signal);
    else if (secret !== undefined) await removeAll(cluster, [secret], run);
    await waitUntil(run, async () =>
      storedRegion((await cluster.get(REGIONS, { name }, run.signal)) ?? region).status?.absent
        ? undefined
        : `the operator has not noticed the change: see ${run.name} doctor`,
    );
  };
  const check = 'capture each scenario, and stop here unless the store has good data';
  const text = `remove the credentials and probes of ${name}; its applications have no standby afterwards`;
  const remaining =
    "the fence agent's credentials for the bucket remain in that cluster, and its volumes may outlive it as billed disks: --recovery CONTEXT deletes both";
  return {
    actions: [
      ...(options.deleteData || backedUp.length === 0
        ? []
        : [{ site: objective, text: check, perform: checkStore }]),
      ...(removal?.first ?? []),
      { site: objective, text, perform },
      ...(removal?.actions ?? []),
    ],
    warnings: [
      ...(options.deleteData ? last : []),
      ...(site === undefined && !isAbsent(region) ? [remaining] : []),
    ],
    refusal:
      obstacles.length === 0 ? undefined : refusalOf(obstacles, last.length > 0 && !options.deleteData),
    outcome: () =>
      done(`${name} has no cluster now.${last.length === 0 && isThere ? ' Backups continue.' : ''}\n`),
  };
}
