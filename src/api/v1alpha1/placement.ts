/** Where an application runs and where it has left: written into the plan of a move, the status of its scenario, and both gates. */
import { z } from 'zod';
import { dnsLabel, objectName, timestamp } from './common.ts';
import { store } from './dr-scenario-store.ts';
import { frozenTransforms } from './dr-scenario-transforms.ts';

/** On a DRScenario, by a person: `<region>@<epoch>`. It counts once, when the epoch is higher than any before. */
export const RUNS_IN_ANNOTATION = 'antipode.dev/runs-in';
/** On a DRScenario with gates, and on a planned move: neither goes while both regions may be closed. */
export const GATES_FINALIZER = 'antipode.dev/gates';
/** A gate names them in one CEL expression, which may have 100,000 characters. */
export const MAX_MEMBERS = 1000;

const ATOMIC = { 'x-kubernetes-list-type': 'atomic' };
const keys = z.array(z.string().max(600)).max(4096).meta(ATOMIC);
const flag = z.literal(true).optional();
const epoch = z.int().describe('Raised by each move. A gate never goes back to a lower one.');

const side = z.object({
  region: objectName.describe('Name of a RegionHealth.'),
  namespaces: z.array(dnsLabel).max(64).meta(ATOMIC).describe('As they are called there.'),
  members: keys
    .optional()
    .describe(
      "Workloads and claims that are the scenario's, `Kind/namespace/name`. Absent: all in these namespaces.",
    ),
  tooMany: flag.describe(`It has more than ${MAX_MEMBERS} members, and cannot be closed.`),
});
export type Side = z.infer<typeof side>;

const departure = z
  .object({
    recoveryPoint: objectName.describe('Kept until the next move.'),
    store: store.unwrap().optional().describe('Where it is.'),
    lossless: flag.describe('It was made when the region was closed.'),
    transforms: frozenTransforms.optional().describe('What was changed on the way.'),
    leaveOut: keys.optional().describe('What was left out, or did not come up.'),
    exclude: keys.optional().describe('Objects that the scenario excluded.'),
    excludeKinds: keys.optional().describe('Kinds that it excluded.'),
  })
  .describe('With what the application left a region: by this, what is still there is known.');
export type Departure = z.infer<typeof departure>;

const reversed = z
  .object({
    home: objectName.describe('`spec.source.region`: copies go there.'),
    away: objectName.describe('`spec.recovery.region`: copies come from there.'),
    strangers: keys.describe('What was in its namespaces there before it came: neither copied nor closed.'),
  })
  .describe('Present while protection flows against the direction of the spec.');
export type Reversed = z.infer<typeof reversed>;

export const placement = z.object({
  epoch,
  state: z
    .enum(['Moving', 'Partial', 'Whole'])
    .describe(
      'Partial: users are served, and not all came up. Moving: only in gates, while an execution runs.',
    ),
  execution: objectName
    .optional()
    .describe('The DRExecution that has put it there. Absent: a person has said so.'),
  startedAt: timestamp.describe('From when on it may have run there.'),
  active: side.describe('Where it runs.'),
  left: side.optional().describe('What is kept closed. Absent: nothing is.'),
  departure: departure.optional(),
  closedAt: timestamp
    .optional()
    .describe('When the last of its Pods was seen ended in the region that it left.'),
  settled: flag.describe('What that region had of its own is listed and kept.'),
  reversed: reversed.optional(),
});
export type Placement = z.infer<typeof placement>;

export const move = z.object({
  epoch,
  from: side.describe('What is left.'),
  to: side.describe('What takes over.'),
  planned: flag.describe('A Switchover or Failback: closed first, and undone when it fails.'),
  closable: flag.describe('Antipode may close the region that is left.'),
  returns: flag.describe('It has run there before, and what is left of that makes way.'),
  departure: departure.optional(),
  reversed: reversed.optional(),
});
export type MovePlan = z.infer<typeof move>;
