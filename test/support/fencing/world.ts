/** The state that explore.ts visits: a minimal model of one application in two regions. */
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { MovePlan, Placement } from '../../../src/api/v1alpha1/placement.ts';
import type { mayUnfence } from '../../../src/domain/executions/fencing/decisions.ts';
import { isOpenIn, type mayReplace } from '../../../src/domain/executions/fencing/epochs.ts';
import type { Request } from '../../../src/domain/records/journal/control.ts';
import type { reduce } from '../../../src/domain/records/journal/reducer.ts';

export const REGIONS = ['home', 'away'] as const;
export const STARTED_AT = '2026-01-01T00:00:00.000Z';

/** The functions that a test can replace to provoke a violation. */
export interface Rules {
  readonly mayReplace: typeof mayReplace;
  readonly mayOpen: typeof mayUnfence;
  readonly reduce: typeof reduce;
}

export interface Region {
  readonly fence?: Placement;
  /** Whether workloads are there that start Pods as soon as they may. */
  readonly wantsPods: boolean;
  /** Pods keep running after a fence is written, until they are deleted. */
  readonly hasPods: boolean;
}

export interface Run {
  readonly move: MovePlan;
  readonly isSourceLost: boolean;
}

export interface FenceWrite {
  readonly region: string;
  readonly fence: Placement;
}

export interface World {
  readonly home: Region;
  readonly away: Region;
  /** The region that each DNS record points to, by step ID. */
  readonly names: Readonly<Record<string, string>>;
  /** The region that is unreachable and marked Failed. Its Pods keep running. */
  readonly gone: string | undefined;
  /** A write from a former leader, which may arrive at any time. */
  readonly late: FenceWrite | undefined;
  readonly run: Run | undefined;
  readonly steps: readonly StepStatus[];
  readonly control: Request;
  readonly placement: Placement | undefined;
  readonly aim: Placement | undefined;
  /** Whether the condition Fenced lets a planned move begin. */
  readonly isFenced: boolean;
  readonly movesLeft: number;
  readonly mishapsLeft: number;
  /** The exceptions to the invariants. See explore.ts. */
  readonly mayOverlap: boolean;
  readonly isFailoverUnfinished: boolean;
  readonly areNamesLeftToPeople: boolean;
}

/** A description of a possible event, and the resulting state. */
export type Transition = readonly [what: string, next: World];

export const regionIn = (world: World, region: string): Region =>
  region === 'home' ? world.home : world.away;

export const isRegionFenced = ({ fence }: Region, region: string): boolean =>
  fence !== undefined && !isOpenIn(fence, region);

export function changed(world: World, region: string, change: Partial<Region>): World {
  const next = { ...regionIn(world, region), ...change };
  const hasPods = next.hasPods || (next.wantsPods && !isRegionFenced(next, region));
  return { ...world, [region]: { ...next, hasPods } };
}

/** Returns undefined if the region is unreachable or its fence rejects the write. */
export function written(world: World, { region, fence }: FenceWrite, rules: Rules): World | undefined {
  const isTaken = world.gone !== region && rules.mayReplace(regionIn(world, region).fence, fence);
  return isTaken ? changed(world, region, { fence }) : undefined;
}

/** Offers the transitions only while the fault budget lasts, and charges each one to it. */
export const withFault = (world: World, turns: () => readonly Transition[]): readonly Transition[] =>
  world.mishapsLeft === 0
    ? []
    : turns().map(([what, next]) => [what, { ...next, mishapsLeft: world.mishapsLeft - 1 }]);

export const delayed = (world: World, by: string, late: FenceWrite | undefined): readonly Transition[] =>
  late === undefined || world.late !== undefined
    ? []
    : [[`the write of ${by} to ${late.region} is delayed`, { ...world, late }]];
