/** `antipode recover REGION --all`: recovers the scenarios in a store in the order that the operator would use. */
import { setMaxListeners } from 'node:events';
import type { GroupSpec } from '../api/v1alpha1/dr-execution-group.ts';
import { drScenarioSpec, drScenarioStatus } from '../api/v1alpha1/dr-scenario.ts';
import { counted } from '../domain/counted.ts';
import { firstFew } from '../domain/first-few.ts';
import { groupBy } from '../domain/graph/group-by.ts';
import { directionOf, type ScenarioObject } from '../domain/overview/facts.ts';
import { callsOfPoint } from '../domain/region/calls.ts';
import { DEFAULT_AT_ONCE, isNamedBy } from '../domain/region/group.ts';
import { currentNamespaces, type Ordered, orderScenarios, scenarioKeyOf } from '../domain/region/order.ts';
import { openStoredPoint, storedPoints } from '../emergency/stored-points.ts';
import { describeError } from '../kube/log.ts';
import { inParallel } from '../kube/parallel.ts';
import { createSlots } from '../kube/slots.ts';
import type { ScenarioName } from '../replication/scenario.ts';
import type { Store } from '../store/store.ts';
import { announcement, promptForName } from './confirm.ts';
import type { CliContext } from './context.ts';
import { since } from './durations.ts';
import { chooseConnection } from './objective.ts';
import { type Outcome, problem } from './outcome.ts';
import type { RecoverOptions } from './recover-plan.ts';
import { type OpenStore, withStore } from './store-options.ts';
import { section } from './table.ts';

export type RegionRecoverOptions = RecoverOptions & Pick<GroupSpec, 'only' | 'except'>;

type RecoverOne = (
  scenario: ScenarioName,
  opened: OpenStore,
  options: RecoverOptions,
  cli: CliContext,
) => Promise<Outcome>;

interface Stored {
  readonly key: string;
  readonly scenario: ScenarioObject;
  readonly point: string;
  readonly capturedAt: string;
}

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
    const found = await readScenarios(region, opened.store, options, cli.signal);
    if (typeof found === 'string') return problem(found);
    const order = orderScenarios([...found.values()].map(({ scenario }) => scenario));
    const rows = order.map(({ key, after }) => [
      key,
      since(found.get(key)?.capturedAt, cli.clock.now()),
      firstFew(after, 3),
    ]);
    cli.stdout(section('Order', [['SCENARIO', 'POINT AGE', 'AFTER'], ...rows]).trimStart());
    cli.stdout(
      announcement(
        `Recovery of ${counted(order.length, 'scenario')} from ${region} into context ${target.context}, without the operator`,
        [
          'the store also has deleted scenarios: leave them out with --except',
          'mover Pods without an identity of their own receive your credentials for the store',
          ...(options.restart === true ? ['earlier recoveries in that cluster are replaced'] : []),
          `${region} is not checked. If it is still serving, both regions will run the applications (split-brain risk)`,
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
    const text = `${section('Not recovered', failed)}\nRecovered ${order.length - failed.length} of ${counted(order.length, 'scenario')}. DNS was not changed: set the records that are listed above.\n`;
    return failed.length === 0
      ? { kind: 'done', text, notes: [] }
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
  const failures = new Map<string, string>();
  const ends = new Map<string, Promise<unknown>>();
  const run = async (member: Ordered): Promise<void> => {
    const lacking = member.after.find((key) => failures.has(key));
    const failure = lacking === undefined ? await recover(member) : `not started: it depends on ${lacking}`;
    if (failure !== undefined) failures.set(member.key, failure);
  };
  for (const cycle of groupBy(order, (member) => member.cycle).values()) {
    const slot = { key: 'recover', limit: DEFAULT_AT_ONCE, deadline: ends.size };
    const end = Promise.all(cycle.flatMap(({ after }) => after.flatMap((key) => ends.get(key) ?? []))).then(
      () => slots.run(slot, signal, () => Promise.all(cycle.map(run))),
    );
    for (const { key } of cycle) ends.set(key, end);
  }
  await Promise.all(ends.values());
  return [...failures];
}

/** @returns the scenarios whose newest point is from the region, or why their order cannot be known. @throws StoreError */
async function readScenarios(
  region: string,
  store: Store,
  { only, except = [], namespace, at }: RegionRecoverOptions,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Stored> | string> {
  const all = (await storedPoints(store, undefined, signal)).flatMap(({ scenario, ...point }) =>
    scenario === undefined || scenario.namespace !== (namespace ?? scenario.namespace)
      ? []
      : { ...point, scenario },
  );
  const unknown = [...(only ?? []), ...except].find(
    (pattern) => !all.some(({ scenario }) => isNamedBy(scenario)(pattern)),
  );
  if (unknown !== undefined) return `no scenario in the store matches ${unknown}`;
  const chosen = all.filter(
    ({ scenario }) => (only?.some(isNamedBy(scenario)) ?? true) && !except.some(isNamedBy(scenario)),
  );
  const candidates = [...groupBy(chosen, ({ scenario }) => scenarioKeyOf(scenario))].filter(
    ([, [newest]]) => (newest?.sourceRegion ?? region) === region,
  );
  const results = await inParallel(candidates, 4, async ([key, points]): Promise<Stored | string> => {
    const opened = await openStoredPoint(
      store,
      points.filter(({ capturedAt }) => at === undefined || Date.parse(capturedAt) <= at),
      undefined,
      signal,
    );
    if (typeof opened === 'string') return `${key}: ${opened}`;
    const { scenario, scenarioRecord, name, capturedAt } = opened.point.manifest;
    const spec = drScenarioSpec.safeParse(scenarioRecord?.spec).data;
    if (spec === undefined) return `${key}: ${name} does not include its DRScenario`;
    const located = {
      ...scenario,
      spec,
      status: drScenarioStatus.safeParse({ placement: scenarioRecord?.placement }).data ?? {},
    };
    const calls = [...callsOfPoint(opened.point, currentNamespaces(located))];
    return { key, point: name, capturedAt, scenario: { ...located, status: { ...located.status, calls } } };
  });
  const problems = results.filter((result) => typeof result === 'string');
  if (problems.length > 0)
    return `nothing was changed: ${firstFew(problems, 5, '; ')}. Leave them out with --except, and recover them one by one`;
  const stored = results.filter((result) => typeof result !== 'string');
  const targets = new Set(stored.map(({ scenario }) => directionOf(scenario).to));
  if (targets.size > 1)
    return `the scenarios recover into ${[...targets].join(' and ')}: choose those of one region with --only`;
  return stored.length === 0
    ? `${store.location} has no scenario whose newest recovery point is from ${region}`
    : new Map(stored.map((one) => [one.key, one]));
}
