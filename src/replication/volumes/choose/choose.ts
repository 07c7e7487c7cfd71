/** Chooses a replication method for each PVC of a recovery point from what is currently known. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { profilesOf } from '../../../domain/data/databases/profiles.ts';
import { candidatesIn, matchesSpec } from '../../../domain/data/databases/recognise.ts';
import { withDriverConsistency } from '../../../domain/data/volumes/drivers.ts';
import { requestedStrategy } from '../../../domain/data/volumes/requested-strategy.ts';
import { pvcsSharingFiles } from '../../../domain/data/volumes/same-storage.ts';
import { isCopied } from '../../../domain/data/volumes/storage.ts';
import {
  type Choice,
  chooseStrategy,
  chosenMethod,
  forDeletedPvc,
  snapshotFor,
} from '../../../domain/data/volumes/strategy.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Regions } from '../../engine.ts';
import type { Assignment, Copies, Problems } from '../methods/method.ts';
import type { DriverKnowledge, RegionPair } from '../snapshot/driver-knowledge.ts';
import type { SnapshotRequest } from '../snapshot/snapshots.ts';
import type { SurveyedPvc, VolumeFacts } from './facts.ts';

/** Keyed by the PVC's refKey. */
export type Choices = ReadonlyMap<string, { readonly surveyed: SurveyedPvc; readonly choice: Choice }>;

export const regionPairOf = (spec: DRScenarioSpec, { source }: Regions): RegionPair => ({
  source: source.name,
  recovery: spec.recovery.region,
});

export function chooseAll(
  facts: VolumeFacts,
  spec: DRScenarioSpec,
  pair: RegionPair,
  trials: DriverKnowledge,
): Choices {
  const abilities = facts.abilities((driver) => trials.of(pair, driver));
  return new Map(
    facts.claims.map((surveyed) => {
      const { namespace = '', name, deletionTimestamp } = surveyed.claim.metadata;
      const usable = deletionTimestamp === undefined ? abilities : forDeletedPvc(abilities);
      const request = requestedStrategy(`${namespace}/${name}`, spec.replication.volumes);
      return [surveyed.facts.claim, { surveyed, choice: chooseStrategy(surveyed.facts, request, usable) }];
    }),
  );
}

/** Returns by PVC why its request cannot be met. */
export const unmetRequests = (choices: Choices): Problems =>
  new Map(
    [...choices].flatMap(([claim, { choice }]) =>
      choice.kind === 'impossible' ? [[claim, choice.message]] : [],
    ),
  );

/** Returns the refKeys of the PVCs that have a volume, whether or not it is copied. */
export const pvcsWithVolume = (choices: Choices): ReadonlySet<string> =>
  new Set(
    [...choices].flatMap(([key, { surveyed }]) => (surveyed.facts.volume.kind === 'none' ? [] : [key])),
  );

/** Returns the PVCs that need a snapshot. */
export function snapshotRequestsOf(choices: Choices): readonly SnapshotRequest[] {
  return [...choices.values()].flatMap(({ surveyed: { claim }, choice }) => {
    const snapshot = snapshotFor(choice);
    return snapshot === undefined ? [] : [{ claim, ...snapshot, isMoverInput: choice.kind === 'mover' }];
  });
}

export const assignmentsOf = (choices: Choices): readonly Assignment[] =>
  [...choices.values()].flatMap(({ surveyed, choice }) =>
    choice.kind === 'impossible' ? [] : [{ surveyed, choice }],
  );

/** How a recovery point holds the data of its PVCs. */
export interface VolumeData {
  readonly volumes: readonly PointVolume[];
  /** refKeys of the PVCs that have data which the recovery point does not contain. */
  readonly withoutData: readonly string[];
  /** How the restored volumes will differ from those in the source. */
  readonly warnings?: readonly string[];
  readonly sharingFiles?: string[][];
}

export const NO_DATA: VolumeData = { volumes: [], withoutData: [] };

export function describeVolumes(choices: Choices, copies: Copies): VolumeData {
  const all = [...choices].map(([claim, { surveyed, choice }]) => {
    const copy = copies.get(claim);
    const entry =
      typeof copy === 'object' ? withDriverConsistency(copy, surveyed.properties) : notCopied(claim, choice);
    const { source } = surveyed;
    const volume =
      source === undefined || entry.carriedFrom !== undefined ? entry : { ...entry, volume: source };
    const isMissing = volume.strategy === 'Exclude' && !(choice.kind === 'exclude' && !choice.hasData);
    return { volume, isMissing };
  });
  const volumes = all.map(({ volume }) => volume);
  return {
    volumes,
    ...storageProblems(volumes, choices),
    withoutData: all.flatMap(({ volume, isMissing }) => (isMissing ? [volume.claim] : [])),
  };
}

/** Previews how each PVC would be copied if a recovery point were captured now. */
export function plannedData(choices: Choices, { replication }: DRScenarioSpec): VolumeData {
  const volumes = [...choices].map(([claim, { choice, surveyed }]): PointVolume => {
    const strategy = chosenMethod(choice);
    if (strategy === undefined || choice.kind === 'impossible') return notCopied(claim, choice);
    const isLive =
      choice.kind === 'mover' && choice.snapshot === undefined && isReadInUse(surveyed, replication);
    return { claim, strategy, reason: choice.reason, ...(isLive && { consistency: 'None' }) };
  });
  const losesData = ({ choice }: { readonly choice: Choice }): boolean =>
    choice.kind === 'impossible' || (choice.kind === 'exclude' && choice.hasData);
  return {
    volumes,
    ...storageProblems(volumes, choices),
    withoutData: [...choices].flatMap(([claim, entry]) => (losesData(entry) ? [claim] : [])),
  };
}

/** Whether a direct read would find running Pods that no hook or database profile prepares, as far as their specs show. */
function isReadInUse(
  { users, isQuiesced, facts }: SurveyedPvc,
  { databases }: DRScenarioSpec['replication'],
): boolean {
  const containers = users.flatMap((pod) => candidatesIn(pod, new Set([facts.claim])));
  const isDatabase = profilesOf(databases).some((profile) =>
    containers.some((one) => matchesSpec(profile, one)),
  );
  return users.length > 0 && !isQuiesced && !isDatabase && facts.isSnapshotView !== true;
}

function storageProblems(volumes: readonly PointVolume[], choices: Choices) {
  const ownerless = volumes
    .filter(isCopied)
    .map(({ claim }) => claim)
    .filter((claim) => choices.get(claim)?.surveyed.recoveryProperties.setsOwners === false);
  const warning = `the files of ${firstFew(ownerless, 10)} will be restored without their owners, because the recovery region's storage assigns its own. Run kubectl dr test to check that the application can use them`;
  return {
    sharingFiles: pvcsSharingFiles(volumes, (claim) => choices.get(claim)?.surveyed.volume),
    warnings: ownerless.length === 0 ? [] : [warning],
  };
}

function notCopied(claim: string, choice: Choice): PointVolume {
  if (choice.kind === 'shared') return { claim, strategy: 'Shared', reason: choice.reason };
  const plain = excluded(claim, choice.kind === 'impossible' ? `${claim}: ${choice.message}` : choice.reason);
  return choice.kind === 'exclude' && choice.onPurpose === true ? { ...plain, onPurpose: true } : plain;
}

export const excluded = (claim: string, reason: string): PointVolume => ({
  claim,
  strategy: 'Exclude',
  reason,
});
