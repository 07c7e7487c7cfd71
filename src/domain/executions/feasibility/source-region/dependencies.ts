/**
 * Reports what still depends on the source region after transforms. A DR test cannot show this, because the source
 * region is up while it runs. A value that a recovery certainly needs is a finding, and any other is a note.
 */
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import type { TransformSpec } from '../../../../api/v1alpha1/dr-scenario-transforms.ts';
import { alike } from '../../../base/alike.ts';
import { counted } from '../../../base/counted.ts';
import type { MissingDependency } from '../../../data/platform/missing-dependency.ts';
import { IDENTITY_ANNOTATIONS } from '../../../objects/cloud-identity.ts';
import type { Finding } from '../../../records/scenario/feasibility-finding.ts';
import { type ProviderRegions, type RegionReference, referencesOf } from './references.ts';
import { addTransformRemedy, suggestedTransform } from './suggested-transform.ts';

export interface SourceDependency extends RegionReference {
  /** The first object that uses the value, and the number of other objects that do. */
  readonly user: KubeObject;
  readonly otherUsers: number;
}

export interface SourceDependencyInput {
  /** The objects as they would be restored. */
  readonly restored: readonly KubeObject[];
  /** Returns the objects as they were captured. It is called only if a value does not show its region. */
  readonly captured: () => readonly KubeObject[];
  readonly transforms: readonly TransformSpec[];
  readonly regions: ProviderRegions;
}

/** Returns one dependency for each value, and for each ServiceAccount with an identity. */
export function sourceDependencies(input: SourceDependencyInput): readonly SourceDependency[] {
  const { restored, captured, transforms, regions } = input;
  // Mapping a value to itself confirms that it works in the recovery region.
  const pairs = transforms.flatMap(({ images = [], text = [] }) => [...images, ...text]);
  const confirmed = new Set(pairs.filter(({ from, to }) => from === to).map(({ from }) => from));
  const found = restored
    .flatMap((user) => referencesOf(user, regions).map((reference) => ({ ...reference, user })))
    .filter(({ value }) => !confirmed.has(value));
  // Such a value that the source did not have comes from a transform, so the user chose it for the recovery region.
  const original =
    transforms.length > 0 && found.some(isUnlocated)
      ? new Set(captured().flatMap((object) => referencesOf(object, regions).map(({ value }) => value)))
      : undefined;
  const remaining = found.filter((each) => !isUnlocated(each) || (original?.has(each.value) ?? true));
  const groups = alike(remaining, ({ kind, value, user }) => [
    kind,
    value,
    kind === 'identity' && objectKey(user),
  ]);
  return groups.map((group) => ({
    ...(group.find(({ isRequired }) => isRequired) ?? group[0]),
    otherUsers: new Set(group.map(({ user }) => user)).size - 1,
  }));
}

const isUnlocated = ({ kind }: RegionReference): boolean =>
  kind === 'unlocated-registry' ||
  kind === 'internal-registry' ||
  kind === 'resource-id' ||
  kind === 'address' ||
  kind === 'identity';

export interface RecoveryFacts {
  /** The name of the recovery region, as scenarios call it. */
  readonly name: string;
  readonly regions: ProviderRegions;
  /** The issuer of its ServiceAccount tokens, if it could be read. */
  readonly issuer: string | undefined;
}

/** The status lists no more than this, and building a transform reads all dependencies. */
const MAX_DESCRIBED = 64;

export function describeSourceDependencies(
  dependencies: readonly SourceDependency[],
  recovery: RecoveryFacts,
): { readonly findings: readonly Finding[]; readonly notes: readonly MissingDependency[] } {
  const describe = (isRequired: boolean) =>
    dependencies
      .filter((dependency) => dependency.isRequired === isRequired)
      .slice(0, MAX_DESCRIBED)
      .map((dependency) => {
        const { user, otherUsers, field, value } = dependency;
        const { cause, first } = explain(dependency, recovery);
        const transform = suggestedTransform(dependency, dependencies, recovery.regions);
        const others = otherUsers === 0 ? '' : ` (also used by ${counted(otherUsers, 'other object')})`;
        return {
          object: objectKey(user),
          message: `${field} uses ${value}${others}, ${cause}`,
          remedy: `${first} ${addTransformRemedy(transform)}`,
        };
      });
  return {
    findings: describe(true).map((finding) => ({ ...finding, reason: 'DependsOnSourceRegion' })),
    notes: describe(false),
  };
}

/** `first` is what the user does before adding the transform. */
function explain(dependency: SourceDependency, recovery: RecoveryFacts): { cause: string; first: string } {
  const { name, regions } = recovery;
  const source = `the source region ${regions.source}`;
  switch (dependency.kind) {
    case 'registry':
      return {
        cause: `a registry in ${source}: images could not be pulled during an outage there`,
        first: 'replicate the images to a registry in another region, and',
      };
    case 'unlocated-registry':
      return {
        cause: `a registry whose name does not show its region: if it is only in ${source}, images could not be pulled during an outage there`,
        first:
          'if it is geo-replicated or in another region, map it to itself; otherwise copy the images and',
      };
    case 'internal-registry':
      return {
        cause: `the source cluster's internal registry: its images are not replicated, so they could not be pulled in ${name}`,
        first: `if ${name} has the same images, map it to itself; otherwise push them to an external registry and`,
      };
    case 'zone':
      return {
        cause: `which only nodes in ${source} match: its Pods would stay Pending in ${name}`,
        first: `check that ${name} has the new value, and`,
      };
    case 'address':
      return {
        cause: `its address in the source region: clients may not reach ${name} through it`,
        first: `if it also works in ${name}, map it to itself; otherwise reserve an address there and`,
      };
    case 'identity':
      return explainIdentity(dependency, recovery);
    case 'resource':
    case 'resource-id':
      return dependency.isRequired
        ? {
            cause: `which belongs to ${source}: load balancers, volumes and Pods in ${name} cannot use it`,
            first: `create its counterpart for ${name}, and`,
          }
        : {
            cause: `which is in ${source} and would be unavailable during an outage there`,
            first: `if the application works without it, map it to itself; otherwise create its counterpart for ${name} and`,
          };
  }
}

function explainIdentity({ key, user }: SourceDependency, { name, issuer }: RecoveryFacts) {
  const { namespace, name: account } = user.metadata;
  const trusted =
    key === IDENTITY_ANNOTATIONS.google
      ? `${namespace}/${account} in the workload identity pool of ${name}, which clusters of one project share`
      : `the subject system:serviceaccount:${namespace}:${account} from ${issuer === undefined ? `the OIDC issuer of ${name}` : `the issuer ${issuer}`}`;
  return {
    cause: `a cloud identity: Pods in ${name} would start but be denied cloud access, unless it trusts ${trusted}`,
    first: 'once it does, map it to itself; to use another identity,',
  };
}
