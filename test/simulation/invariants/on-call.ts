/** The engineer on call, who does what `kubectl dr status` advises and nothing else. */

import { removeForeign } from '../world/access.ts';
import { applicationNamed } from '../world/applications.ts';
import { dr, readStatus, type StatusRow } from '../world/cli.ts';
import { FINALIZER } from '../world/faults.ts';
import { hostnameOf } from '../world/installation.ts';
import { hasPlacement, podsOf, withRoomForMover } from '../world/placement.ts';
import {
  applicationOf,
  type Execution,
  executions,
  isGenerated,
  isSuspendedByPolicy,
  named,
  pointsOf,
  type Scenario,
  scenarios,
  unfinished,
} from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { hasIntactCopy } from './damage.ts';
import { confirmDeletion } from './last-copy.ts';
import { restoreRecordName } from './restores.ts';

interface Case {
  readonly world: World;
  readonly scenario: Scenario;
  readonly row: StatusRow;
  /** The first group of the pattern. */
  readonly value: string;
}

function failOver({ world, scenario, row }: Case): Promise<unknown> {
  const point = /name a recovery point.* (?:only|may have|intact one is) (\S+)/.exec(row.next ?? '')?.[1];
  const flag = /accept that with (--[\w-]+)/.exec(row.next ?? '')?.[1] ?? '';
  return insist(world, `failover ${named(scenario)} ${point ? `--point ${point} ${flag}` : ''}`);
}

const ACCEPT_EMPTY = /accept the loss once: kubectl dr (failover .*? --accept-empty(?: [\w./-]+\/[\w.-]+)+)/;

/** Accepts empty volumes if the command names them. */
async function insist(world: World, command: string): Promise<void> {
  const { isOk, output } = await dr(world, `${command} --yes --no-wait`);
  const accepting = isOk ? undefined : ACCEPT_EMPTY.exec(output.replaceAll(/\s+/g, ' '))?.[1];
  if (accepting !== undefined) await dr(world, `${accepting} --yes --no-wait`);
}

/** After a restore of etcd, a rotation writes a file without the keys that were added since the backup. */
function installKey({ world, row }: Case): Promise<unknown> {
  const { laptop, keyFile } = world;
  const id = /recovery key (age1\w+).*join both files/.exec(row.why ?? '')?.[1] ?? '';
  const newer = laptop.get(keyFile) ?? '';
  if (!newer.includes(id))
    laptop.set(keyFile, newer + ([...laptop.values()].find((text) => text.includes(id)) ?? ''));
  return dr(world, `key install ${keyFile}`);
}

/** Prefers the region that DNS resolves to, then any that runs the application. */
function regionWithUsers({ world, scenario, row }: Case): string {
  const application = applicationOf(scenario);
  if (application === undefined) return row.region;
  const running = world.runningIn(application);
  const targets = world.dns.records.get(hostnameOf(application))?.targets ?? [];
  const resolved = running.find(({ address }) => targets.includes(address));
  return (resolved ?? running.find(({ name }) => name === row.region) ?? running[0])?.name ?? row.region;
}

/** @returns whether the command succeeded */
export async function openRegion(world: World, scenario: Scenario, region: string): Promise<boolean> {
  const { isOk, output } = await dr(world, `open ${named(scenario)} ${region} --yes`);
  if (isOk && /Replicators .* is replaced/.test(output)) world.replicator.choose(region);
  // The user then answers for DNS, also if a restore of etcd has undone a cutover.
  if (isOk && output.includes('DNS records are not switched'))
    world.cutovers.delete(`${scenario.metadata.namespace}/${scenario.metadata.name}`);
  return isOk;
}

function switchRecords({ world, row: { namespace, name }, value: region }: Case): void {
  const { api } = world.objective;
  const isUndone = world.cutovers.get(`${namespace}/${name}`) === region;
  world.judge('human-needed', isUndone && `the completed DNS cutover of ${name} has to be repeated manually`);
  world.cutovers.delete(`${namespace}/${name}`);
  for (const service of api.all('Service', namespace))
    if (service.metadata.labels?.['antipode.dev/scenario'] === `${namespace}.${name}`)
      api.patch(service, { metadata: { annotations: { 'antipode.dev/region': region } } });
}

/** A recreated PVC keeps a foreign finalizer, so that can outlast the fault that added it. */
function removeForeignFinalizers({ world, row, value: claim }: Case, region: string = row.region): void {
  const { api } = world.cluster(region);
  const pvc = api.get('PersistentVolumeClaim', row.name, claim);
  const finalizers = pvc?.metadata.finalizers?.filter((name) => name !== FINALIZER);
  if (pvc !== undefined) api.patch(pvc, { metadata: { finalizers } });
}

/** Only what a scenario that no longer exists has left. Anything else must go without a person. */
function removeOrphanedVolume({ world, row, value }: Case): void {
  const { api } = world.otherRegion(world.cluster(row.region));
  const object = api.get('PersistentVolume', '', value);
  const owner = object?.metadata.labels?.['antipode.dev/scenario'];
  const isOwned = scenarios(world).some(({ metadata }) => `${metadata.namespace}.${metadata.name}` === owner);
  if (object !== undefined && owner !== undefined && !isOwned) api.remove(object);
}

function removeLeftLimitRanges({ world, row }: Case): void {
  const source = world.cluster(row.region);
  const { api } = world.otherRegion(source);
  for (const range of api.all('LimitRange', row.name))
    if (source.api.get('LimitRange', row.name, range.metadata.name) === undefined) api.remove(range);
}

function removeFillers({ world, value: region }: Case): void {
  const { api } = world.cluster(region);
  for (const pod of api.all('Pod', 'kube-system'))
    if (pod.metadata.name.startsWith('filler-')) api.remove(pod, { gracePeriodSeconds: 0 });
}

/** Only if no node that suits the application has room for a mover. Otherwise a failover must find that node itself. */
function makeRoomAndFailOver(given: Case): Promise<unknown> {
  const { world, scenario, value } = given;
  const [application, target] = [applicationOf(scenario), world.cluster(value)];
  const pods = application === undefined ? [] : podsOf(world.otherRegion(target), application);
  if (!hasPlacement(target, pods.map(withRoomForMover))) removeFillers(given);
  return failOver(given);
}

/** Only if the awaited application has no intact copy. Any other wait must end without a person. */
async function startWithoutDependency({ world, scenario, row, value }: Case): Promise<void> {
  const awaited = applicationNamed(value);
  if (awaited !== undefined && !hasIntactCopy(world, awaited, world.cluster(row.region)))
    await dr(world, `failover ${named(scenario)} --skip-preflight --yes --no-wait`);
}

const edit = ({ world, scenario }: Case, spec: object): unknown =>
  world.objective.api.patch(scenario, { spec });

/** The first pattern that the advice matches decides. */
const RESPONSES: readonly (readonly [RegExp, (given: Case) => unknown])[] = [
  [ACCEPT_EMPTY, ({ world, value }) => insist(world, value)],
  [/next: approve (\S+)/, ({ world, row, value }) => dr(world, `approve ${value} -n ${row.namespace}`)],
  [
    /The current data is in (\w+).*kubectl dr open/,
    ({ world, scenario, value }) => openRegion(world, scenario, value),
  ],
  [/kubectl dr open/, (given) => openRegion(given.world, given.scenario, regionWithUsers(given))],
  [/Promote it in (\w+) manually/, ({ world, value }) => world.replicator.promoteManually(value)],
  [/make it a replica of (\w+) yourself/, ({ world, value }) => world.replicator.undoManualPromotion(value)],
  [
    /the restore record, .* in (\w+), is missing or damaged/,
    ({ world, scenario, value }) => {
      const { api } = world.cluster(value);
      for (const object of api.everything())
        if (object.metadata.name === restoreRecordName(scenario)) api.remove(object);
    },
  ],
  [/finalizer stays, remove it with: kubectl -n \S+ edit pvc ([\w-]+)/, removeForeignFinalizers],
  [
    /PersistentVolumeClaim\/\S+\/([\w-]+): an object with this name is being deleted in \w+, held by/,
    (given) => removeForeignFinalizers(given, /is being deleted in (\w+)/.exec(given.row.why ?? '')?.[1]),
  ],
  [/reserve (\S+) for its intended PVC .* or delete it/, removeOrphanedVolume],
  [/a LimitRange denies it/, removeLeftLimitRanges],
  [/kubectl dr key install/, installKey],
  [
    /(.*)delete the existing object if it is not needed.*next: complete the failover/,
    (given) => {
      removeForeign(given.world, given.value);
      return failOver(given);
    },
  ],
  [/(.*)delete the existing object if it is not needed/, ({ world, value }) => removeForeign(world, value)],
  [/waiting for the failover of \S+\/(\S+) .* To start without it/, startWithoutDependency],
  [
    /give up all writes since .*kubectl dr (failover .*)/,
    ({ world, value }) => dr(world, `${value} --yes --no-wait`),
  ],
  [
    /in (\w+), the mover Pod .*Insufficient cpu.*make room on the node.*next: fix the cause, then fail over/,
    makeRoomAndFailOver,
  ],
  [/next: .*(fail over to \w+ (within|now)|complete the failover)/, failOver],
  [
    /next: .*fail over manually/,
    async ({ world, scenario, row }) => {
      const point = scenario.status?.vanished?.point ?? scenario.status?.recoveryPoint?.name ?? 'latest';
      await insist(world, `failover ${named(scenario)} --from ${row.region} --point ${point}`);
    },
  ],
  [/patch recoverypoint/, ({ world, scenario }) => confirmDeletion(world, scenario)],
  [
    /delete recoverypoint/,
    ({ world, scenario }) =>
      pointsOf(world, scenario).map((point) => point.status?.missing && world.objective.api.remove(point)),
  ],
  [/delete it from the store: (\S+\.json)/, ({ world, value }) => world.bucket.delete(value)],
  [/annotate service .*antipode\.dev\/region=(\w+)/, switchRecords],
  [
    /delete DRExecution (\S+)/,
    ({ world: { objective }, row, value }) => {
      const execution = objective.api.get('DRExecution', row.namespace, value);
      return execution && objective.api.remove(execution);
    },
  ],
  [
    /accept this by deleting the generated scenario/,
    ({ world, row }) =>
      scenarios(world).map(
        (other) =>
          other.metadata.name === row.name && isGenerated(other) && world.objective.api.remove(other),
      ),
  ],
  [/in (\w+), the mover Pod .*Insufficient cpu.*make room on the node/, removeFillers],
  [
    /correct the spec/,
    (given) => edit(given, { recovery: { region: 'north' }, resources: { namespaces: [given.row.name] } }),
  ],
  [
    /set spec.suspend to false/,
    (given) => isSuspendedByPolicy(given.scenario) || edit(given, { suspend: false }),
  ],
  [
    /run (a|the) DR test/,
    ({ world, scenario }) =>
      scenario.status?.phase === 'AtRisk' && dr(world, `test ${named(scenario)} --no-wait`),
  ],
];

export const describeRow = ({ namespace, name, state, why, next }: StatusRow): string =>
  `${namespace}/${name}: ${state}: ${why ?? ''}; next: ${next ?? 'nothing'}`;

export async function followAdvice(world: World, applications: readonly string[]): Promise<void> {
  for (const row of await readStatus(world)) {
    const scenario = world.objective.api.get('DRScenario', row.namespace, row.name) as Scenario | undefined;
    if (scenario === undefined || !applications.includes(row.name)) continue;
    // The engineer attends to the scenario that has taken over, not to the one that a policy has suspended for it.
    if (
      isSuspendedByPolicy(scenario) &&
      scenarios(world).some((other) => other !== scenario && other.metadata.name === row.name)
    )
      continue;
    const referenced = scenario.status?.conditions?.find(({ type }) =>
      row.why?.includes(`the ${type} condition`),
    );
    const advice = `${describeRow(row)} ${referenced?.message ?? ''}`;
    const [pattern, respond] = RESPONSES.find(([one]) => one.test(advice)) ?? [];
    world.timeline.note(respond === undefined ? 'status' : 'steps', `status says ${advice}`);
    await respond?.({ world, scenario, row, value: pattern?.exec(advice)?.[1] ?? '' });
  }
}

/** Continues the executions that wait because a user asked them to. */
export async function releaseExecutions(world: World): Promise<void> {
  for (const execution of unfinished(world)) {
    const { spec, status } = execution;
    if (spec?.control?.paused === true) await dr(world, `resume ${named(execution)}`);
    if (spec?.approval === 'Required' && spec.control?.approved !== true)
      await dr(world, `approve ${named(execution)}`);
    if (status?.plan?.namesOnRequest === true && spec?.control?.moveNames !== true)
      await dr(world, `switch-dns ${named(execution)}`);
  }
}

const failuresOf = (world: World, application: string): Execution[] =>
  executions(world).filter(
    ({ spec, status }) =>
      spec?.scenario === application && (status?.phase === 'Failed' || status?.phase === 'Refused'),
  );

const ROUND_SECONDS = 10;
/** The engineer gives the operator time to act, also after each command. */
const ROUNDS_BETWEEN_COMMANDS = 4;

/** Attends to the applications that `troubled` returns. @returns whether none is left in time */
export async function attend(
  world: World,
  seconds: number,
  troubled: () => readonly string[],
  beforeAdvice?: () => void,
): Promise<boolean> {
  const earlier = new Set(executions(world).map(({ metadata }) => metadata.uid));
  const hasFailedTwice = (application: string): boolean =>
    failuresOf(world, application).filter(
      ({ metadata, status }) => !earlier.has(metadata.uid) && status?.phase === 'Failed',
    ).length > 1;
  for (let round = 1; round * ROUND_SECONDS <= seconds; round++) {
    await releaseExecutions(world);
    if (await world.until(ROUND_SECONDS, () => troubled().length === 0)) return true;
    if (round % ROUNDS_BETWEEN_COMMANDS !== 0) continue;
    if (troubled().every(hasFailedTwice)) return false;
    beforeAdvice?.();
    await followAdvice(world, troubled());
  }
  return false;
}

export const describeStatus = async (world: World, application: string): Promise<string> =>
  (await readStatus(world))
    .filter(({ name }) => name.includes(application))
    .map(describeRow)
    .concat(
      failuresOf(world, application)
        .slice(-1)
        .map(({ spec, status }) => `${spec?.kind}: ${status?.message}`),
    )
    .join(' | ');
