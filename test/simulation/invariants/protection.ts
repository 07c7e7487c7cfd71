/** Once faults end, protection returns: on its own after one transient fault, and otherwise by the advice of status. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { hasAddOn } from '../world/add-on.ts';
import { addressesOf } from '../world/dns.ts';
import { hostnameOf } from '../world/installation.ts';
import {
  conditionOf,
  executions,
  isSuspendedByPolicy,
  keyOf,
  newestPointAt,
  scenariosOf,
  unfinished,
  verdictOf,
} from '../world/resources.ts';
import { runsWhole } from '../world/truth.ts';
import type { World } from '../world/world.ts';
import { attend, describeStatus } from './on-call.ts';

/** Longer than the timeouts of a snapshot and of a mover Pod's start. */
const PATIENCE_SECONDS = 720;

export function servingProblem(
  world: World,
  application: Application,
  region: ModelCluster,
): string | undefined {
  if (!runsWhole(region, application)) return `${application} does not run in ${region.name}`;
  if (world.homeOf(application) !== region) return `${application} runs in both regions`;
  const targets = world.dns.records.get(hostnameOf(application))?.targets.join();
  // One that was suspended before it had a point may never have published its record.
  const publishing = scenariosOf(world, application).filter(
    ({ spec, status }) => spec?.suspend !== true || (targets ?? status?.recoveryPoint) !== undefined,
  );
  const hasRecord = publishing.some(
    ({ spec, status }) => (spec?.dns?.records?.length ?? 0) > 0 && status?.activeRegion === region.name,
  );
  return hasRecord && targets !== region.address && targets !== addressesOf(region).join()
    ? `the DNS record of ${application} does not resolve to ${region.name}`
    : undefined;
}

/** An application without a scenario, or whose policy has suspended it, has no protection that could return. */
function protectionProblem(world: World, application: Application): string | undefined {
  const busy = unfinished(world).find(({ spec }) => spec?.scenario === application || spec?.scenario === '*');
  if (busy !== undefined) return `${keyOf(busy)} has not ended (${busy.status?.message})`;
  const candidates = scenariosOf(world, application).filter((scenario) => !isSuspendedByPolicy(scenario));
  // This needs the engineer even while another scenario protects the application.
  const blocked = candidates.find(({ status }) => status?.unsettledRestore?.obstacle !== undefined);
  if (blocked !== undefined) return `${keyOf(blocked)} reports an incomplete restore`;
  const problems = candidates.map((scenario) => {
    const { phase, activeRegion = 'west', observedGeneration } = scenario.status ?? {};
    const region = world.cluster(activeRegion);
    const serving = servingProblem(world, application, region);
    if (serving !== undefined || world.otherRegion(region).isDown) return serving;
    // Its copies can be complete, but it must not be green while the other region could not run it.
    const lacksOperator =
      application === 'login' && world.setup.addOn === 'missing' && !hasAddOn(world.otherRegion(region));
    const isSettled = lacksOperator
      ? phase === 'AtRisk' && conditionOf(scenario, 'Ready') === 'True'
      : phase === 'Protected';
    if (!isSettled || observedGeneration !== scenario.metadata.generation)
      return `${keyOf(scenario)} is ${phase}`;
    return newestPointAt(scenario) < Math.max(world.now - world.rpoSeconds * 1000, world.lastEditAt)
      ? `${keyOf(scenario)} has no current point`
      : undefined;
  });
  return problems.includes(undefined) ? undefined : problems[0];
}

export const troubledApplications = (world: World): Application[] =>
  world.applications().filter((application) => protectionProblem(world, application) !== undefined);

async function describeTrouble(world: World): Promise<string | undefined> {
  const [first] = troubledApplications(world);
  return first && `${protectionProblem(world, first)}. ${await describeStatus(world, first)}`;
}

/** Every execution succeeds, and every application is served and protected, without any command. */
export async function expectUnattended(world: World): Promise<void> {
  const failed = () =>
    executions(world).find(({ status }) => status?.phase === 'Failed' || status?.phase === 'Refused');
  const lacksScenario = () =>
    world.applications().find((application) => scenariosOf(world, application).length === 0);
  await world.wait(2);
  await world.until(
    PATIENCE_SECONDS,
    () => failed() !== undefined || (troubledApplications(world).length === 0 && !lacksScenario()),
  );
  const { spec, status } = failed() ?? {};
  const problem = status ? `${spec?.kind} ${status.phase}: ${status.message}` : await describeTrouble(world);
  world.judge('human-needed', problem ?? (lacksScenario() && `${lacksScenario()} has no scenario`));
  if (world.setup.habits !== 'strict') return;
  const wrong = executions(world)
    .flatMap((one) => one.status?.report?.claims ?? [])
    .find(({ state }) => state === 'Wrong');
  world.judge('human-needed', wrong && `a report rejects ${wrong.claim}: ${wrong.message}`);
}

/** Ends all faults. */
export async function expectProtection(world: World): Promise<void> {
  world.faults.endAll();
  // A status from before the faults does not count.
  await world.until(
    120,
    () =>
      world.faults.quietSeconds() > 22 &&
      world.regions.every(({ name }) => verdictOf(world, name) === 'Healthy'),
  );
  await world.until(5, () => world.now - world.lastActionAt > 5000);
  const homes = new Map<Application, { readonly region: ModelCluster; readonly at: number }>();
  await attend(
    world,
    PATIENCE_SECONDS + world.faults.maxSkewMillis / 1000,
    () => troubledApplications(world),
    () => {
      for (const application of unfinished(world).length === 0 ? world.applications() : []) {
        const region = world.homeOf(application);
        if (region !== undefined && !homes.has(application))
          homes.set(application, { region, at: world.now });
      }
    },
  );
  world.judge('not-protected-again', await describeTrouble(world));
  for (const [application, { region, at }] of homes) {
    const home = world.homeOf(application);
    if (home === undefined) continue;
    const [lost] = world.truth.missingFrom(
      world.truth.received(home, application, at),
      region,
      application,
      at,
    );
    world.judge(
      'advice-lost-data',
      lost && `${application} ran in ${region.name} alone, and after the advice its ${lost.description}`,
    );
  }
}
