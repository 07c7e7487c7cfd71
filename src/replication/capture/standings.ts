/**
 * How the objects of a scenario stand in the source, look by look: what a point
 * remembers of that (domain/standing), and when objects that have not changed are
 * to be looked at again all the same.
 */
import { arrayAt, at, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { grouped } from '../../domain/graph/grouped.ts';
import { shownBy } from '../../domain/graph/readiness/signs.ts';
import type { ReadinessContext } from '../../domain/graph/types.ts';
import type { PointManifest, PointObject } from '../../domain/protection/point.ts';
import { ranBy } from '../../domain/readiness-baseline/ran.ts';
import {
  hasLasted,
  type Look,
  type Standing,
  standingAfter,
} from '../../domain/readiness-baseline/standing.ts';
import { stoodOf } from '../../domain/readiness-baseline/stood.ts';
import type { Found } from '../source/source.ts';
import type { Collection } from './collect.ts';

export interface Standings {
  /** By refKey; without objects of which nothing is known. */
  readonly objects: ReadonlyMap<string, Standing>;
  /** Whether the region was Healthy at some look, so that objects that have no standing were ready. */
  readonly isKnown: boolean;
  /** Whether it was at the last one. */
  readonly wasHealthy: boolean;
}

export const NOTHING_KNOWN: Standings = { objects: new Map(), isKnown: false, wasHealthy: false };

/** What a point tells, for the capture after it. @param region that is looked at now: in another one nothing is known */
export function standingsIn(manifest: PointManifest | undefined, region: string): Standings {
  if (manifest?.isStandingKnown !== true || manifest.sourceRegion !== region) return NOTHING_KNOWN;
  const objects = manifest.objects.map(({ key, stood, worseSince, shown, ran }) => {
    return [key, { stood, worseSince, shown, ran }] as const;
  });
  return { objects: new Map(objects), isKnown: true, wasHealthy: false };
}

export function standingsNow(
  collection: Pick<Collection, 'included' | 'listed' | 'support'>,
  before: Standings,
  look: Look,
): Standings {
  const context = contextOf(collection);
  const made = madeIn(collection.listed);
  const objects = [...collection.included].flatMap(([key, { object }]) => {
    const ran = ranBy(object, made.get(object.metadata.uid ?? '') ?? []);
    const seen = { stood: stoodOf(object, context), shown: shownBy(object), ran };
    const standing = standingAfter(seen, before.objects.get(key), look);
    return standing === undefined ? [] : [[key, standing] as const];
  });
  return {
    objects: new Map(objects),
    isKnown: before.isKnown || look.isHealthy,
    wasHealthy: look.isHealthy,
  };
}

/** Whether objects that are as they were at the last look may stand otherwise all the same. */
export function areDue({ objects, wasHealthy }: Standings, { isHealthy, at: now }: Look): boolean {
  if (isHealthy !== wasHealthy) return true;
  return isHealthy && [...objects.values()].some((standing) => hasLasted(standing, now));
}

/** What the source shows beside an object itself. */
function contextOf({ included, listed, support }: Parameters<typeof standingsNow>[0]): ReadinessContext {
  const slices = slicesIn(listed);
  return {
    bindingMode: (storageClass) => {
      const found = included.get(`StorageClass.storage.k8s.io/${storageClass}`)?.object;
      if (found === undefined) return undefined;
      return textAt(found, 'volumeBindingMode') === 'WaitForFirstConsumer'
        ? 'WaitForFirstConsumer'
        : 'Immediate';
    },
    isAnswered: (namespace, service) => slices.get(`${namespace}/${service}`)?.some(hasReadyEndpoint),
    shown: () => [],
    rules: support.rules?.readiness ?? [],
  };
}

/** What knows the templates that workloads have had, by the uid of the workload. */
function madeIn(listed: ReadonlyMap<string, Found>): ReadonlyMap<string, readonly KubeObject[]> {
  const revisions = [...listed].flatMap(([key, { object }]) =>
    key.startsWith('ReplicaSet.apps/') || key.startsWith('ControllerRevision.apps/') ? [object] : [],
  );
  return grouped(
    revisions,
    ({ metadata }) => metadata.ownerReferences?.find((owner) => owner.controller)?.uid ?? '',
  );
}

/** By `namespace/name` of their Service. */
function slicesIn(listed: ReadonlyMap<string, Found>): ReadonlyMap<string, readonly KubeObject[]> {
  const slices = [...listed].flatMap(([key, { object }]) =>
    key.startsWith('EndpointSlice.discovery.k8s.io/') ? [object] : [],
  );
  return grouped(
    slices,
    ({ metadata: { namespace, labels } }) => `${namespace}/${labels?.['kubernetes.io/service-name']}`,
  );
}

/** By the API's definition an endpoint that does not say whether it is ready is. */
const hasReadyEndpoint = (slice: KubeObject): boolean =>
  arrayAt(slice, 'endpoints').some((endpoint) => at(endpoint, 'conditions', 'ready') !== false);

/** What the manifest tells of one object. */
export function standingFields({
  stood,
  worseSince,
  shown = [],
  ran,
}: Standing): Pick<PointObject, 'stood' | 'worseSince' | 'shown' | 'ran'> {
  return {
    ...(stood === undefined ? {} : { stood }),
    ...(worseSince === undefined ? {} : { worseSince }),
    ...(shown.length === 0 ? {} : { shown: [...shown] }),
    ...(ran === undefined ? {} : { ran }),
  };
}
