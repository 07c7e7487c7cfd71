/** Two regions with one application, as small as it can be and still go wrong: the states that explore.ts visits. */
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { MovePlan, Placement } from '../../../src/api/v1alpha1/placement.ts';
import type { Request } from '../../../src/domain/execution/control.ts';
import type { reduce } from '../../../src/domain/execution/reducer.ts';
import { isOpenIn, type mayReplace } from '../../../src/domain/fencing/epochs.ts';
import type { mayOpen } from '../../../src/domain/fencing/keep.ts';

export const REGIONS = ['home', 'away'] as const;
export const STARTED_AT = '2026-01-01T00:00:00.000Z';

/** What a test exchanges, to see a law broken. */
export interface Rules {
  readonly mayReplace: typeof mayReplace;
  readonly mayOpen: typeof mayOpen;
  readonly reduce: typeof reduce;
}

export interface Region {
  readonly gate?: Placement;
  /** Whether workloads are there that start Pods as soon as they may. */
  readonly wantsPods: boolean;
  /** They outlast the writing of a gate, until somebody has ended them. */
  readonly hasPods: boolean;
}

export interface Run {
  readonly move: MovePlan;
  readonly isSourceLost: boolean;
}

export interface GateWrite {
  readonly region: string;
  readonly gate: Placement;
}

export interface World {
  readonly home: Region;
  readonly away: Region;
  /** By id of its step, the region that a name answers with. */
  readonly names: Readonly<Record<string, string>>;
  /** Does not answer and is judged Failed; its Pods run on. */
  readonly gone: string | undefined;
  /** Of a deposed leader; it may arrive at any time. */
  readonly late: GateWrite | undefined;
  readonly run: Run | undefined;
  readonly steps: readonly StepStatus[];
  readonly control: Request;
  readonly placement: Placement | undefined;
  readonly aim: Placement | undefined;
  /** Whether the condition Fenced lets a planned move begin. */
  readonly isFenced: boolean;
  readonly movesLeft: number;
  readonly mishapsLeft: number;
  /** The exceptions to the laws, see explore.ts. */
  readonly mayOverlap: boolean;
  readonly isFailoverUnfinished: boolean;
  readonly areNamesLeftToPeople: boolean;
}

/** What can happen next, in words, and the world after it. */
export type Turn = readonly [what: string, next: World];

export const regionIn = (world: World, region: string): Region =>
  region === 'home' ? world.home : world.away;

export const isShut = ({ gate }: Region, region: string): boolean =>
  gate !== undefined && !isOpenIn(gate, region);

export function changed(world: World, region: string, change: Partial<Region>): World {
  const next = { ...regionIn(world, region), ...change };
  const hasPods = next.hasPods || (next.wantsPods && !isShut(next, region));
  return { ...world, [region]: { ...next, hasPods } };
}

/** Undefined when the region does not answer, or its gate does not take it. */
export function written(world: World, { region, gate }: GateWrite, rules: Rules): World | undefined {
  const isTaken = world.gone !== region && rules.mayReplace(regionIn(world, region).gate, gate);
  return isTaken ? changed(world, region, { gate }) : undefined;
}

/** As long as the history may have another. */
export const mishaps = (world: World, turns: () => readonly Turn[]): readonly Turn[] =>
  world.mishapsLeft === 0
    ? []
    : turns().map(([what, next]) => [what, { ...next, mishapsLeft: world.mishapsLeft - 1 }]);

export const delayed = (world: World, by: string, late: GateWrite | undefined): readonly Turn[] =>
  late === undefined || world.late !== undefined
    ? []
    : [[`the write of ${by} to ${late.region} is delayed`, { ...world, late }]];
