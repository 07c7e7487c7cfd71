/** Builds the warnings about objects that a capture could not read or did not look for. Pure. */

import { refKey } from '../../api/object.ts';
import { missingReleaseWarnings } from '../../domain/graph/gitops/helm-releases.ts';
import { qualifiedResource } from '../../system/kube/resource-types.ts';
import { failedApiWarnings } from '../source/reader.ts';
import type { View } from '../source/view.ts';
import type { Collection, DependencyDetails } from './collect.ts';
import { type ForbiddenRead, objectsOf } from './dependencies.ts';

/** @param region the name of the source region */
export function readerWarnings(
  { kinds, selectionWarnings, forbidden, included }: Collection,
  { servicesWithoutBackend }: DependencyDetails,
  { unwatched }: Pick<View, 'unwatched'>,
  region: string,
): readonly string[] {
  return [
    ...selectionWarnings,
    ...forbiddenReadWarnings(forbidden, region),
    ...servicesWithoutBackend.map(describeServiceWithoutBackend),
    ...missingReleaseWarnings(objectsOf(included)),
    ...failedApiWarnings(kinds),
    ...unwatched.map(describeUnwatched),
  ];
}

/** @param region the name of the source region */
export const forbiddenReadWarnings = (
  withheld: readonly ForbiddenRead[],
  region: string,
): readonly string[] => withheld.map((part) => describeForbidden(part, region));

function describeForbidden({ type, namespace, name, by }: ForbiddenRead, region: string): string {
  const { group, kind } = type;
  const remedy = (verb: string) =>
    `grant the operator's user in ${region} permission to ${verb} ${qualifiedResource(type)}`;
  if (name === undefined) {
    const where = namespace === undefined ? '' : ` in namespace ${namespace}`;
    return `listing ${kind}${where} is forbidden, so dependencies of that kind are not in the recovery point: ${remedy('list')}`;
  }
  const key = refKey({ group, kind, name, ...(namespace === undefined ? {} : { namespace }) });
  return `${key}, referenced by ${by ?? 'another object'}, cannot be read and is not in the recovery point: ${remedy('get')}`;
}

const describeUnwatched = (kind: string): string =>
  `watching ${kind} is forbidden in the source region, so every capture lists it: grant the operator permission to list and watch it cluster-wide`;

const describeServiceWithoutBackend = (service: string): string =>
  `${service} is replicated as a dependency, but its workload is not: it will have no endpoints after a recovery`;
