/**
 * Typed views of Antipode's own resources, for code that reads a few fields of many objects and cannot afford
 * `parseResource`. The types were validated when they were written. Every field is optional, because another
 * release may have written the object. A scenario's spec lacks its defaults, and its sections may be null. Use
 * `parseResource` where defaults or a valid spec are needed.
 */
import type { z } from 'zod';
import type { KubeObject } from '../object.ts';
import type { drExecutionSpec, drExecutionStatus } from './dr-execution.ts';
import type { drScenarioSpec, drScenarioStatus } from './dr-scenario.ts';
import type { recoveryPointSpec, recoveryPointStatus } from './recovery-point.ts';
import type { regionHealthSpec, regionHealthStatus } from './region-health.ts';

export type Unparsed<T> = T extends readonly (infer Item)[]
  ? readonly Unparsed<Item>[]
  : T extends object
    ? { readonly [Key in keyof T]?: Unparsed<T[Key]> }
    : T;

interface Stored<Spec, Status> {
  readonly metadata: KubeObject['metadata'];
  readonly spec?: Unparsed<z.infer<Spec>>;
  readonly status?: Unparsed<z.infer<Status>>;
}

export type StoredScenario = Stored<typeof drScenarioSpec, typeof drScenarioStatus>;
export type StoredExecution = Stored<typeof drExecutionSpec, typeof drExecutionStatus>;
export type StoredRegion = Stored<typeof regionHealthSpec, typeof regionHealthStatus>;
export type StoredPoint = Stored<typeof recoveryPointSpec, typeof recoveryPointStatus>;

type Resource = Pick<KubeObject, 'metadata'>;

export const storedScenario = (object: Resource): StoredScenario => object;
export const storedExecution = (object: Resource): StoredExecution => object;
export const storedRegion = (object: Resource): StoredRegion => object;
export const storedPoint = (object: Resource): StoredPoint => object;
