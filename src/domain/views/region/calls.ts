/** The dependencies of an application on other namespaces. Pure. */

import { parseRefKey } from '../../../api/object.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_CALLS, MAX_EVIDENCE } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { compareText } from '../../base/sorting.ts';
import { type OutsideCall, outsideCalls } from '../../graph/infer/service-names.ts';
import type { PointView } from '../../objects/point-format/point.ts';
import { optionalFirst } from '../../records/scenario/order.ts';

export function callsOfPoint(
  point: PointView<'lacks' | 'objects'>,
  own: readonly string[],
): readonly OutsideCall[] {
  // Routes and webhooks refer to their gateways and backends by field.
  const referenced = (point.manifest.lacks ?? []).flatMap((lack) => {
    const { kind = '', namespace, name = '' } = parseRefKey(lack.object) ?? {};
    return namespace === undefined || own.includes(namespace) || !['Service', 'Gateway'].includes(kind)
      ? []
      : { namespace, service: name, evidence: `a reference to ${lack.object}`, isCertain: true };
  });
  const objects = point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);
  return [...referenced, ...outsideCalls(objects, own)];
}

/** Returns one entry for each namespace, without those that may not be one. */
export function confirmedCalls(
  calls: readonly OutsideCall[],
  exists: (namespace: string) => boolean,
): NonNullable<DRScenarioStatus['calls']> {
  const confirmed = calls.filter((call) => call.isCertain || exists(call.namespace));
  const strongest = new Map(optionalFirst(confirmed).map((call) => [call.namespace, call]));
  return optionalFirst([...strongest.values()])
    .slice(-MAX_CALLS)
    .toSorted((a, b) => compareText(a.namespace, b.namespace))
    .map(({ namespace, evidence, isOptional }) => ({
      namespace,
      evidence: evidence.slice(0, MAX_EVIDENCE),
      ...(isOptional === true && { isOptional }),
    }));
}
