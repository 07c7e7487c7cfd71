/** `antipode recover REGION --all`: recovers the scenarios in a store in the order that the operator would use. */
import { setMaxListeners } from 'node:events';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { directionOf } from '../../domain/records/scenario/facts.ts';
import { type Ordered, orderScenarios, requiredBefore } from '../../domain/records/scenario/order.ts';
import { DEFAULT_AT_ONCE } from '../../domain/views/region/group.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { describeError } from '../../system/runtime/log.ts';
import { createSlots } from '../../system/runtime/slots.ts';
import { announcement, promptForName } from '../commands/confirm.ts';
import { chooseConnection } from '../connection/objective.ts';
import type { CliContext } from '../context.ts';
import { type StoredSelection, storedScenarios } from '../emergency/stored-scenarios.ts';
import { since } from '../output/durations.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { section } from '../output/table.ts';
import { leftOutText } from '../region/text.ts';
import { REHEARSAL, type RecoverOptions } from './recover-plan.ts';
import { type OpenStore, withStore } from './store-options.ts';

export type RegionRecoverOptions = RecoverOptions & StoredSelection;

type RecoverOne = (
  scenario: ScenarioName,
  opened: OpenStore,
  options: RecoverOptions,
  cli: CliContext,
) => Promise<Outcome>;

export function recoverRegion(
  region: string,
  options: RegionRecoverOptions,
  cli: CliContext,
  recoverOne: RecoverOne,
): Promise<Outcome> {
  setMaxListeners(0, cli.signal);
  return withStore(options, cli, async (opened) => {
    const target = await chooseConnection({ ...options, ...cli }, cli.clock.now());
    if (target.kind === 'problem') return problem(target.message);
    const stored = await storedScenarios(region, opened.store, options, cli.signal);
    if (typeof stored === 'string') return problem(stored);
    const { owners, leftOut } = stored;
    if (owners.length === 0)
      return leftOut.length === 0
        ? problem(`${opened.store.location} has no scenario whose newest recovery point is from ${region}`)
        : {
            ...problem(`nothing was changed: every scenario of ${region} is left out`),
            text: leftOutText(leftOut).trimStart(),
          };
    const targets = new Set(owners.map(({ scenario }) => directionOf(scenario).to));
    if (targets.size > 1)
      return problem(
        `the scenarios recover into ${[...targets].join(' and ')}: choose those of one region with --only`,
      );
    const found = new Map(owners.map((one) => [one.key, one]));
    const order = orderScenarios(owners.map(({ scenario }) => scenario));
    const rows = order.map(({ key, after }) => [
      key,
      since(found.get(key)?.capturedAt, cli.clock.now()),
      firstFew(after, 3),
    ]);
    cli.stdout(section('Order', [['SCENARIO', 'POINT AGE', 'AFTER'], ...rows]).trimStart());
    cli.stdout(leftOutText(leftOut));
    cli.stdout(
      announcement(
        `Recovery of ${counted(order.length, 'scenario')} from ${region} into context ${target.context}, without the operator`,
        [
          ...owners.flatMap(({ key, warnings }) => warnings.map((text) => `${key}: ${text}`)),
          'leave out with --except what was deleted without the operator noticing',
          ...(order.some(({ dependencies }) => dependencies.some(({ isPlatform }) => isPlatform))
            ? ['leave out with --except the add-ons that the cluster already runs']
            : []),
          'mover Pods without an identity of their own receive your credentials for the store',
          ...(options.restart === true ? ['earlier recoveries in that cluster are replaced'] : []),
          options.rehearsal === true
            ? REHEARSAL
            : `the applications' Pods in context ${options.sourceContext ?? region} are stopped first, if that is ${region} and answers. Otherwise both regions may run them (split-brain risk)`,
        ],
      ),
    );
    const declined = await promptForName(region, 'recover', options, cli);
    if (declined !== undefined) return declined;
    const failed = await inOrder(order, cli.signal, async ({ key, scenario }) => {
      const point = options.at === undefined ? undefined : found.get(key)?.point;
      const prefixed = (text: string): void => cli.stdout(text.replaceAll(/^(?=.)/gm, `${key}: `));
      const outcome = await recoverOne(
        scenario,
        opened,
        { ...options, yes: true, ...(point !== undefined && { point }) },
        { ...cli, stdout: prefixed },
      ).catch((error: unknown) => problem(describeError(error)));
      prefixed(outcome.text ?? '');
      return outcome.kind === 'done' ? undefined : outcome.message;
    });
    const text = `${section('Not recovered', failed)}${leftOutText(leftOut.filter(({ isDeleted }) => isDeleted))}\nRecovered ${order.length - failed.length} of ${counted(order.length, 'scenario')}. DNS was not changed${options.rehearsal ? '' : ': set any records that are listed above'}.\n`;
    return failed.length === 0
      ? done(text)
      : { ...problem('the recovery is incomplete: fix the causes, then run the same command again'), text };
  });
}

/** @returns the key of each scenario that failed or was not started, with the cause */
async function inOrder(
  order: readonly Ordered[],
  signal: AbortSignal,
  recover: (member: Ordered) => Promise<string | undefined>,
): Promise<readonly (readonly string[])[]> {
  const slots = createSlots();
  const byKey = new Map(order.map((member) => [member.key, member]));
  const failures = new Map<string, string>();
  const ends = new Map<string, Promise<unknown>>();
  const run = async (member: Ordered): Promise<void> => {
    const lacking = requiredBefore(member, (key) => byKey.get(key)).find((key) => failures.has(key));
    const failure = lacking === undefined ? await recover(member) : `not started: it depends on ${lacking}`;
    if (failure !== undefined) failures.set(member.key, failure);
  };
  for (const cycle of Map.groupBy(order, (member) => member.cycle).values()) {
    const slot = { key: 'recover', limit: DEFAULT_AT_ONCE, deadline: ends.size };
    const end = Promise.all(cycle.flatMap(({ after }) => after.flatMap((key) => ends.get(key) ?? []))).then(
      () => slots.run(slot, signal, () => Promise.all(cycle.map(run))),
    );
    for (const { key } of cycle) ends.set(key, end);
  }
  await Promise.all(ends.values());
  return [...failures];
}
