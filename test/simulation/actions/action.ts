/** An action is one kind of thing that a user or a fault does. It offers the choices that make sense at the moment. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application, Setup } from '../sequence.ts';
import { dr } from '../world/cli.ts';
import { type Execution, executions, keyOf, movesOf, type Scenario, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** Whether it succeeded. Nothing means that it did. A function is asked when the run ends. */
export type Outcome = boolean | (() => boolean) | void;

export interface Choice {
  /** The arguments in a stored step. They have no generated names, so they stay valid when the timing shifts. */
  readonly label: string;
  readonly run: () => Outcome | Promise<Outcome>;
}

export interface Action {
  readonly choices: (world: World) => readonly Choice[];
  /** The CLI command that it runs. */
  readonly command?: string;
  /** The kind of execution that it starts. */
  readonly kind?: NonNullable<Execution['spec']>['kind'];
  /** It has no choices, or no effect, before one of these actions, so a run that enables it enables one of them too. */
  readonly needs?: readonly string[];
  /** The same for an action that affects only what comes after it. */
  readonly precedes?: readonly string[];
  /** How often runs enable it, relative to the others. Default: 1. */
  readonly weight?: number | ((setup: Setup) => number);
}

export type Actions = Readonly<Record<string, Action>>;

export const choice = (label: string, run: Choice['run']): Choice[] => [{ label, run }];

const prefixed = (prefix: string, choices: readonly Choice[] | false): Choice[] =>
  (choices || []).map(({ label, run }) => ({ label: `${prefix} ${label}`.trim(), run }));

/** Users cannot edit resources while the objective cluster is down. */
export const inObjective =
  (offer: (world: World) => readonly Choice[] | false): Action['choices'] =>
  (world) =>
    (!world.objective.isDown && offer(world)) || [];

export const forEachScenario = (
  offer: (world: World, scenario: Scenario) => readonly Choice[] | false,
): Action['choices'] =>
  inObjective((world) =>
    scenarios(world)
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .flatMap((scenario) => prefixed(keyOf(scenario), offer(world, scenario))),
  );

/** Users change an application where it runs, but not in a region to which it is still moving. */
export const forEachApplication =
  (
    offer: (world: World, application: Application, home: ModelCluster) => readonly Choice[] | false,
  ): Action['choices'] =>
  (world) =>
    world.applications().flatMap((application) => {
      const home = world.homeOf(application);
      const isArriving = movesOf(world, application).some(
        ({ status }) => status?.plan?.recoveryRegion === home?.name,
      );
      return home === undefined || isArriving ? [] : prefixed(application, offer(world, application, home));
    });

export const succeeds = async (world: World, command: string): Promise<boolean> =>
  (await dr(world, command)).isOk;

/** Runs a command that creates an execution. The action succeeds only if that execution does. */
export async function start(
  world: World,
  command: string,
  read?: (output: string) => void,
): Promise<Outcome> {
  const before = new Set(executions(world).map(({ metadata }) => metadata.uid));
  const { isOk, output } = await dr(world, `${command} --no-wait`);
  read?.(output);
  const created = executions(world).find(
    ({ metadata }) => !before.has(metadata.uid) && output.includes(metadata.name),
  );
  let hasSucceeded = false;
  world.objective.api.onChange(({ object }) => {
    if (object.metadata.uid === created?.metadata.uid)
      hasSucceeded ||= (object as Execution).status?.phase === 'Succeeded';
  });
  return isOk && (() => hasSucceeded);
}
