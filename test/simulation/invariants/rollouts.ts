/** A move must not start a release that its source had retired when the restored point was captured. */
import { numberAt, textAt } from '../../../src/api/fields.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import { applicationNamed } from '../world/applications.ts';
import type { Execution } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** An annotation of Pod templates. */
export const RELEASE = 'example.com/release';
/** A watch can lag behind the time that a point states. */
const LAG_MILLIS = 2000;

const releaseOf = (object: ApiObject | undefined): string =>
  textAt(object, 'spec', 'template', 'metadata', 'annotations', RELEASE) ?? 'first';

/** @returns the check for a move that has just succeeded */
export function watchReleases(world: World): (execution: Execution) => void {
  const retiredAt = new Map<string, number>();
  for (const region of world.regions)
    region.api.onChange(({ object: { kind, metadata } }) => {
      const { namespace = '' } = metadata;
      if (kind !== 'ReplicaSet' || applicationNamed(namespace) === undefined) return;
      const sets = region.api
        .all('ReplicaSet', namespace)
        .filter((set) => set.metadata.labels?.['app'] === 'web');
      const wanted = new Set(sets.filter((set) => numberAt(set, 'spec', 'replicas') !== 0).map(releaseOf));
      for (const release of sets.map(releaseOf)) {
        const key = `${region.name}/${namespace}/${release}`;
        if (wanted.has(release)) retiredAt.delete(key);
        else if (wanted.size > 0 && !retiredAt.has(key)) retiredAt.set(key, world.now);
      }
    });
  return ({ metadata, spec, status }) => {
    const [application, plan] = [applicationNamed(spec?.scenario), status?.plan];
    if (application === undefined || plan === undefined) return;
    const release = releaseOf(world.cluster(plan.recoveryRegion).api.get('Deployment', application, 'web'));
    const since = retiredAt.get(`${plan.sourceRegion}/${application}/${release}`) ?? Infinity;
    world.judge(
      'retired-release',
      since + LAG_MILLIS + world.faults.maxSkewMillis < Date.parse(plan.pointCapturedAt ?? '') &&
        `${metadata.name} starts release ${release} of ${application}, which ${plan.sourceRegion} had retired`,
    );
  };
}
