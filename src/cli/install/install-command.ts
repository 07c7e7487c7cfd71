/** `antipode install`: checks the clusters and the bucket, asks, installs or upgrades, and proves that data arrives. */
import { counted } from '../../domain/base/first-few.ts';
import { minutes } from '../../domain/base/time.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { chooseConnection } from '../connection/objective.ts';
import type { AddCommand } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { type Action, type ActionList, confirmAndPerform } from './actions.ts';
import { imageChecks, releaseAction, setUp } from './apply.ts';
import { checkBucket } from './bucket.ts';
import { withSafety } from './bucket-safety.ts';
import { type InstallOptions, type ReleaseOptions, withInstallOptions } from './options.ts';
import { planOwner } from './owner.ts';
import { givenValues, hasMover, makePlan, type Plan, planRegionRelease } from './plan.ts';
import { manifestsText } from './plan-text.ts';
import { applyPolicy, planPolicy, suggestPolicy } from './policy.ts';
import { checkOwnership, planKey, planOwners } from './preflight.ts';
import { continueRecovered } from './recovered.ts';
import { findRelease } from './releases.ts';
import { type Site, withSites } from './sites.ts';
import { checkVolume, chooseClasses, findVolumeChecks, removeVolumeChecks } from './volume-check.ts';
import type { Run } from './wait.ts';

export const addInstallCommand: AddCommand = (program, cli, ended) => {
  withInstallOptions(program.command('install'))
    .description(
      'Install or upgrade Antipode in all clusters, and check that data reaches the recovery region',
    )
    .action(async (options: InstallOptions) => {
      const install = async (objective: Site, others: readonly Site[], run: Run): Promise<Outcome> => {
        const plan = () => makePlan(objective, others, options, cli);
        if (options.print !== undefined) return print(await plan(), options, run);
        const actions = async () => installActions(await plan(), options, run);
        return confirmAndPerform('install', actions, options, run);
      };
      ended(await withSites(withObjective(options), cli, install));
    });
};

/** Without a recovery cluster, the operator runs in the source. */
const withObjective = (options: InstallOptions): InstallOptions =>
  (options.objective ?? options.recovery) === undefined
    ? { ...options, objective: options.source ?? '' }
    : options;

async function print(plan: Plan, options: InstallOptions, run: Run): Promise<Outcome> {
  const suggestion =
    options.policy && plan.scenarios.length === 0
      ? await suggestPolicy(plan, options.namespace, run)
      : undefined;
  return done(manifestsText(plan, suggestion?.policy, options));
}

function whyNoVolumeCheck({ store, regions }: Plan, options: InstallOptions): string | undefined {
  if (!options.volumeCheck) return 'you passed --no-volume-check';
  if (store === undefined) return 'it needs --store';
  return regions.every(({ release }) => hasMover(release)) ? undefined : 'it needs --set mover.enabled=true';
}

async function installActions(plan: Plan, options: InstallOptions, run: Run): Promise<ActionList> {
  const { operator, source, recovery } = plan;
  await checkOwnership(plan, run);
  const owners = await planOwners(plan, options, run);
  const secrets = { objective: operator.site.cluster, namespace: operator.namespace };
  const checked = plan.store && (await checkBucket(plan.store, secrets, options, run));
  const bucket = checked && (await withSafety(checked, run.signal));
  const key = await planKey(plan, bucket, options, run);
  const skipped = whyNoVolumeCheck(plan, options);
  const classes = skipped === undefined ? await chooseClasses(plan, options, run.signal) : undefined;
  const continued = continueRecovered(plan, run.signal);
  const warnings = [
    ...owners.warnings,
    ...(bucket?.warnings ?? []),
    plan.otherRegions.length > 0 &&
      `not upgraded: ${plan.otherRegions.join(', ')}. Add each with --also CONTEXT`,
    ...continued.warnings,
    recovery !== undefined &&
      source.existing === undefined &&
      source.options.probe === undefined &&
      `without --probe, an outage of ${source.name} looks like a network problem, so it is not marked Failed`,
  ].filter((warning) => warning !== false);
  const { site } = source.release;
  const actions: Action[] = [
    ...imageChecks(plan, run),
    ...owners.actions,
    ...setUp(plan, { bucket, key, revoked: owners.revoked }, options, run),
  ];
  if ((await findVolumeChecks(site.cluster, run.signal)).length > 0)
    actions.push({
      site,
      text: 'remove an earlier test volume',
      perform: () => removeVolumeChecks(plan, bucket, run),
    });
  // The test volume goes first, or it would wait for the first copies of the policy.
  if (bucket !== undefined && classes !== undefined)
    actions.push({
      site,
      text: `replicate a test volume to ${recovery?.name ?? 'the bucket'}`,
      basis: classes,
      perform: async () => {
        await checkVolume(plan, bucket, classes, options.namespace, run);
        run.stdout(
          `A file that was written in ${source.name} was read back ${recovery ? `in ${recovery.name}` : 'from the bucket'}.\n`,
        );
      },
    });
  actions.push(...continued.actions);
  let result = `. See what it protects: ${run.name} status -A`;
  const offer = await planPolicy(plan, options, run);
  if (offer !== undefined)
    actions.push({
      site: operator.site,
      text: offer.text,
      perform: async () => {
        const policy = await offer.choose();
        if (policy === undefined) return;
        const count = counted(await applyPolicy(plan, policy, run), 'namespace');
        result = recovery
          ? `, and protects ${count}. Run a DR test: ${run.name} region test ${source.name} -n ${policy.metadata.namespace}`
          : `, and backs up ${count}. There is no standby. For a DR test or a failover, create a cluster and run: ${run.name} region connect ${plan.recoveryName} --recovery CONTEXT`;
      },
    });
  const notes =
    skipped === undefined ? [] : [`the replication of volume data was not checked, because ${skipped}`];
  const outcome = () => done(`Antipode ${ANTIPODE_VERSION} is installed${result}\n`, notes);
  return { actions, warnings, outcome };
}

/** Installs a region's release for `antipode recover --image`, unless the cluster has one. */
export async function prepareCluster(
  given: Omit<ReleaseOptions, 'timeout' | 'operatorNamespace'>,
  cli: CliContext,
): Promise<Outcome> {
  const chosen = await chooseConnection({ ...given, ...cli }, cli.clock.now());
  if (chosen.kind === 'problem') return problem(chosen.message);
  const options = { ...given, objective: chosen.context, operatorNamespace: '', timeout: minutes(10) };
  return withSites(options, cli, async (objective, _, run) => {
    const site: Site = { ...objective, role: 'recovery' };
    if ((await findRelease(site, cli)) !== undefined) return done('');
    const plan = async (): Promise<ActionList> => {
      const releases = [await planRegionRelease(site, undefined, await givenValues(options, cli), cli)];
      await checkOwnership({ releases }, cli);
      // An `install` in this cluster continues from here.
      const owner = await planOwner({ site, release: undefined, objective, registered: [] }, {}, run);
      const actions = [
        ...imageChecks({ releases }, run),
        ...owner.actions,
        ...releases.map((one) => releaseAction(one, run)),
      ];
      return { actions, warnings: [], outcome: () => done('') };
    };
    return confirmAndPerform('install', plan, options, run);
  });
}
