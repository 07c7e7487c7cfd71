/** Decides the name and the RegionHealth of a recovery region that has no cluster. Pure. */
import type { KubeObject } from '../../api/object.ts';
import { boundedName } from '../../api/ownership.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { storedRegion } from '../../api/v1alpha1/stored.ts';
import type { RegionAccess } from '../../domain/records/access/grant.ts';
import type { Successor } from '../emergency/journal.ts';
import { InstallError } from './error.ts';
import type { Site } from './sites.ts';

export const isAbsent = (region: KubeObject): boolean => storedRegion(region).spec?.clusterRef === undefined;

export const isConnectedTo = ({ uid }: Site, region: KubeObject): boolean =>
  !isAbsent(region) && storedRegion(region).status?.clusterUid === uid;

/** A new recovery cluster fills the region that lacks one. A recovered cluster keeps the name that its records have. */
export function withKnownName(
  site: Site,
  registered: readonly KubeObject[],
  recovered: readonly Successor[],
): Site {
  if (site.role === 'source')
    return { ...site, givenName: site.givenName ?? recovered[0]?.spec.source.region };
  const [absent, another] = registered.filter(isAbsent);
  const isKnown = registered.some((one) => isConnectedTo(site, one));
  return site.role === 'recovery' && another === undefined && !isKnown
    ? { ...site, givenName: site.givenName ?? absent?.metadata.name }
    : site;
}

export interface Known {
  /** All RegionHealths. */
  readonly registered: readonly KubeObject[];
  /** The connected regions that the command does not name. */
  readonly otherRegions: readonly string[];
  /** The applications that `antipode recover` has brought into the source. */
  readonly recovered: readonly Successor[];
}

/** @returns no manifest if the region exists. @throws InstallError if the installation has a recovery cluster */
export function planAbsent(
  source: { readonly name: string },
  { registered, otherRegions, recovered }: Known,
  access: RegionAccess,
): { readonly name: string; readonly manifest?: KubeObject } {
  const existing = registered.find((one) => isAbsent(one) && one.metadata.name !== source.name);
  if (existing !== undefined) return { name: existing.metadata.name };
  if (otherRegions.length > 0)
    throw new InstallError(`pass --recovery with the context of ${otherRegions.join(' or ')}`);
  // The application runs there after a recovery, so the name does not say "standby".
  const name = recovered[0]?.spec.recovery.region ?? boundedName(`${source.name}-2`, 63);
  const spec = { region: name, ...(access && { access }) };
  return {
    name,
    manifest: { apiVersion: API_VERSION, kind: regionHealthKind.kind, metadata: { name }, spec },
  };
}
