/** A finding is one reason why what a scenario asks for cannot be had as things are: what, why, and what a person can do. */
import type { FindingReason } from '../../api/v1alpha1/dr-scenario-feasibility.ts';

export interface Finding {
  /** refKey of the object it is about, or the field of the spec, e.g. `spec.objectives.rpo`. */
  readonly object: string;
  readonly reason: FindingReason;
  readonly message: string;
  readonly remedy: string;
  /** The recovery region has one of somebody else. Default: it is refused for another reason. */
  readonly isForeign?: true;
}
