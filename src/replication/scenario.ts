/** Identifies a scenario in stores and regions. */

import type { Adoption } from '../domain/graph/gitops/adoption.ts';
import type { ScenarioRecord } from '../domain/objects/point-format/point.ts';
import type { NamespacedName } from '../domain/records/scenario/replicator-subjects.ts';

export type ScenarioName = NamespacedName;

export const isSameName = (a: ScenarioName, b: ScenarioName): boolean =>
  a.namespace === b.namespace && a.name === b.name;

export interface ScenarioIdentity extends ScenarioName {
  readonly uid: string;
}
/** A scenario that is being restored. Without `adoption`, only objects with its label are its own. */
export interface RestoringScenario extends ScenarioIdentity {
  readonly adoption?: Adoption | undefined;
}

/** A scenario with the record that its recovery points carry. */
export interface CapturedScenario extends ScenarioIdentity {
  readonly record?: ScenarioRecord | undefined;
  /** The digest of its newest verified point, which can be confirmed although another process has captured it. */
  readonly verified?: string | undefined;
}
