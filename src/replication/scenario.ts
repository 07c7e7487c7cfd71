/** Identifies a scenario in stores and regions. */
import type { Adoption } from '../domain/gitops/adoption.ts';

export interface ScenarioName {
  readonly namespace: string;
  readonly name: string;
}

export interface ScenarioIdentity extends ScenarioName {
  readonly uid: string;
}
/** A scenario that is being restored. Without `adoption`, only objects with its label are its own. */
export interface RestoringScenario extends ScenarioIdentity {
  readonly adoption?: Adoption | undefined;
}
