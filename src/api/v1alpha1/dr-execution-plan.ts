/** `status.plan` of a DRExecution: what it was decided by when it began, and goes by until it ends. */
import { z } from 'zod';
import { dnsLabel, objectName, sentence, timestamp } from './common.ts';
import { readinessRule, resources } from './dr-scenario-selection.ts';
import { store } from './dr-scenario-store.ts';
import { frozenTransforms } from './dr-scenario-transforms.ts';
import { frozenVerification } from './dr-scenario-verification.ts';
import { hooks } from './dr-scenario-volumes.ts';
import { move } from './placement.ts';

const { exclude, excludeKinds } = resources.shape;

export const plan = z.object({
  scenarioUid: z.string().max(64).describe('The scenario it belongs to, whatever it is renamed to.'),
  sourceRegion: objectName.describe('The region that is left; of a Restore, where the application runs.'),
  recoveryRegion: objectName.describe('The region that takes over; of a Restore, the same.'),
  recoveryPoint: objectName.describe('The point that is restored.'),
  pointDigest: z.string().max(80).describe('Of its manifest.'),
  pointCapturedAt: timestamp.describe('The instant the point is of.'),
  pointConfirmedAt: timestamp
    .optional()
    .describe(
      'The last instant as of which the source was found to be the same as the point, when it was chosen.',
    ),
  pointUnproven: sentence
    .optional()
    .describe('What is not known of the point, when its scenario has not compared it with the source.'),
  store: store.unwrap().optional().describe('Where the point is read from, said in full.'),
  verdictAt: timestamp
    .optional()
    .describe('When the source was judged failed, if it was; RTO counts from here, else from startedAt.'),
  lostAt: timestamp
    .optional()
    .describe('When the failure of the source was first seen, if it failed; loss is counted up to here.'),
  objectives: z
    .object({
      rpo: z.string().max(16).describe('How much might be lost, in time.'),
      rto: z.string().max(16).describe('How long it might take.'),
    })
    .optional()
    .describe('What the scenario asked for when this started.'),
  sourceVerdict: z.string().max(32).optional().describe('The verdict on the source when this started.'),
  stepTimeout: z.string().max(16).describe('How long one unit may take to become ready.'),
  namesOnRequest: z
    .literal(true)
    .optional()
    .describe('Names move when a person says so, in `control.moveNames`.'),
  dnsTimeout: z.string().max(16).describe('How long the authoritative servers may take.'),
  readiness: z
    .array(readinessRule)
    .max(64)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
    .describe("The scenario's own rules of readiness, when it has any."),
  exclude: exclude.describe('Objects of the point that the scenario excluded when this started.'),
  excludeKinds: excludeKinds.describe('Kinds that it excluded.'),
  moved: z
    .array(
      z.object({
        from: dnsLabel.describe('Where an earlier execution has put it.'),
        to: dnsLabel.describe('Where it is to be now.'),
      }),
    )
    .max(64)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(
      'Namespaces in which an earlier execution started what this one starts elsewhere: it is stopped there first.',
    ),
  transforms: frozenTransforms
    .optional()
    .describe('How objects differ in the recovery region, when they do.'),
  hooks: hooks
    .unwrap()
    .optional()
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
    .describe('What runs in Pods that are ready, when there is any.'),
  move: move.optional().describe('Of a Failover, Switchover or Failback: what is closed and opened.'),
  drill: frozenVerification
    .extend({
      id: dnsLabel.describe('Part of the names of its namespaces, `drill-<id>-<namespace>`.'),
      namespaces: z
        .array(dnsLabel)
        .max(1024)
        .meta({ 'x-kubernetes-list-type': 'set' })
        .describe('Of the recovery point, as in the source.'),
      lastProven: objectName
        .optional()
        .describe('The recovery point that the last test before it has proven.'),
    })
    .optional()
    .describe('Of a Test: where and how it is made.'),
});
