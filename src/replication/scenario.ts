/** Identifies a scenario in stores and regions. */

export interface ScenarioName {
  readonly namespace: string;
  readonly name: string;
}

export interface ScenarioIdentity extends ScenarioName {
  readonly uid: string;
}
