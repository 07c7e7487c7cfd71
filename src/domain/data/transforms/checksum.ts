/** Detects that transforms were edited. The console uses it too, so it cannot use `node:crypto`. Pure. */
import { isFields } from '../../../api/fields.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { fnv1a } from '../../base/fnv1a.ts';
import { compareText } from '../../base/sorting.ts';

/** @returns undefined if there are no transforms */
export function transformsChecksumOf({ replication: { transforms } }: DRScenarioSpec): string | undefined {
  if (transforms.length === 0) return undefined;
  const text = JSON.stringify(transforms, (_, value: unknown) =>
    isFields(value)
      ? Object.entries(value)
          .filter(([, one]) => one !== undefined)
          .toSorted(([a], [b]) => compareText(a, b))
      : value,
  );
  return fnv1a(text).toString(16);
}
