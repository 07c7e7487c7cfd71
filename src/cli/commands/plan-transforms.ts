/**
 * Previews the effect of a scenario's transforms on the source's objects, as
 * JSON data and as text: the objects and fields that each transform
 * changes, followed by problems. Pure.
 */

import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { counted, firstLines } from '../../domain/base/first-few.ts';
import { compileTransforms } from '../../domain/data/transforms/compile.ts';
import {
  describeAddressUses,
  remainingUses,
} from '../../domain/executions/feasibility/source-region/addresses.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { wrapText } from '../../domain/graph/render/tree.ts';
import { describeFinding } from '../../domain/records/scenario/feasibility-finding.ts';
import { describeFailure, transformForRecovery } from '../../replication/points/transformed-point.ts';
import { expectedChanges, withoutKeptIps } from '../../replication/restore/expected-changes.ts';

interface Change {
  /** As in the source. */
  readonly object: string;
  readonly field: string;
  readonly from: string;
  readonly to: string;
}

export interface TransformEffect {
  readonly name: string;
  readonly changes: readonly Change[];
  /** Classes that are not restored, since another one takes their place. */
  readonly replaced: readonly { readonly object: string; readonly by: string }[];
}

export interface TransformReport {
  readonly transforms: readonly TransformEffect[];
  /** One sentence for each object that would not be restored. */
  readonly failures: readonly string[];
  /** Texts that name a renamed namespace, and are not changed. */
  readonly mentions: readonly { readonly object: string; readonly field: string; readonly address: string }[];
  readonly warnings: readonly string[];
}

/** @returns undefined if the spec has no transforms, or invalid ones, which are reported elsewhere */
export function transformReport(
  objects: readonly KubeObject[],
  { replication }: DRScenarioSpec,
): TransformReport | undefined {
  const compiled = compileTransforms(replication.transforms, []);
  if (compiled.kind === 'problems' || replication.transforms.length === 0) return undefined;
  const { outcomes, warnings } = transformForRecovery(objects, compiled.transforms);
  const sorted = [...outcomes].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return {
    transforms: replication.transforms.map(({ name }) => ({
      name,
      changes: sorted.flatMap(([object, outcome]) =>
        outcome.kind === 'transformed'
          ? outcome.changes
              .filter(({ transform }) => transform === name)
              .map(({ field, from, to }) => ({ object, field, from, to }))
          : [],
      ),
      replaced: sorted.flatMap(([object, outcome]) =>
        outcome.kind === 'replaced' && outcome.transform === name ? [{ object, by: outcome.by }] : [],
      ),
    })),
    failures: sorted.flatMap(([key, outcome]) =>
      outcome.kind === 'failed' ? [describeFailure(key, outcome)] : [],
    ),
    mentions: sorted.flatMap(([object, outcome]) =>
      outcome.kind === 'transformed'
        ? outcome.mentions.map(({ field, address }) => ({ object, field, address }))
        : [],
    ),
    warnings,
  };
}

/** Lists the choices that no restore keeps, and the source's addresses that remain after the transforms. */
export function restoreNotes(
  objects: readonly KubeObject[],
  addresses: Readonly<Record<string, string>>,
  { replication: { transforms }, source, recovery }: DRScenarioSpec,
): readonly string[] {
  const compiled = compileTransforms(transforms, []);
  if (compiled.kind === 'problems') return [];
  const restored = [...transformForRecovery(objects, compiled.transforms).outcomes.values()].flatMap(
    (outcome) => (outcome.kind === 'transformed' ? outcome.object : []),
  );
  const manifest = { objects: restored.map((object) => ({ key: objectKey(object) })) };
  const uses = withoutKeptIps(
    remainingUses(restored, new Map(Object.entries(addresses)), transforms),
    restored,
  );
  return [
    // Only the recovery region can tell whether a PVC keeps its volume.
    ...restored.flatMap((one) =>
      one.kind === 'PersistentVolumeClaim' ? [] : expectedChanges(one, { manifest }),
    ),
    ...describeAddressUses(uses, { source: source.region, recovery: recovery.region }),
  ].map(describeFinding);
}

/** Maximum lines per list in text output. JSON output is complete. */
export const MAX_LINES = 50;
export const WIDTH = 100;
/** Every object in a renamed namespace has this change: it is counted, not listed. */
const NAMESPACE_FIELD = 'metadata.namespace';

/** @param short abbreviates an object key */
export function transformLines(
  { transforms, failures, mentions, warnings }: TransformReport,
  short: (key: string) => string,
  style: Style,
): readonly string[] {
  const problems = [
    ...failures.map((failure) => `would not be restored: ${failure}`),
    ...warnings,
    ...mentions.map(
      ({ object, field, address }) =>
        `${short(object)} ${field} names ${address}, which is not renamed: patch it, or let it use a name without the namespace`,
    ),
  ];
  return [
    style.bold(`Transforms: ${counted(transforms.length, 'transform')}`),
    ...transforms.flatMap((effect) => effectLines(effect, short, style)),
    ...limited(problems).flatMap((text) =>
      wrapText(`! ${text}`, WIDTH - 2, '  ').map((line) => style.warning(`  ${line}`)),
    ),
  ];
}

function effectLines(
  { name, changes, replaced }: TransformEffect,
  short: (key: string) => string,
  style: Style,
): readonly string[] {
  const objects = new Set([...changes, ...replaced].map(({ object }) => object));
  const moves = Map.groupBy(
    changes.filter(({ field }) => field === NAMESPACE_FIELD),
    ({ from, to }) => `${from} → ${to}`,
  );
  const lines = [
    ...[...moves].map(
      ([move, { length }]) => `${counted(length, 'object')} ${length === 1 ? 'moves' : 'move'}: ${move}`,
    ),
    ...changes
      .filter(({ field }) => field !== NAMESPACE_FIELD)
      .map(({ object, field, from, to }) => `${short(object)} ${field}: ${from} → ${to}`),
    ...replaced.map(
      ({ object, by }) => `${short(object)} is not restored: ${by} of the recovery region is used`,
    ),
  ];
  const what = objects.size === 0 ? 'changes nothing' : `changes ${counted(objects.size, 'object')}`;
  return [
    objects.size === 0 ? style.warning(`  ${name} ${what}`) : `  ${name} ${what}`,
    ...limited(lines).map((line) => `    ${line}`),
  ];
}

const limited = (lines: readonly string[]): readonly string[] =>
  firstLines(lines, MAX_LINES, ': see -o json');
