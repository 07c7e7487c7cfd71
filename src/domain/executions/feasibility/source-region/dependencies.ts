/**
 * Reports what still depends on the source region after transforms. A DR test cannot show this, because the source
 * region is up while it runs. A value that a recovery certainly needs is a finding, and any other is a note.
 */

import { createHash } from 'node:crypto';
import { type KubeObject, objectKey } from '../../../../api/object.ts';
import type { TransformSpec } from '../../../../api/v1alpha1/dr-scenario-transforms.ts';
import { alike } from '../../../base/alike.ts';
import { counted } from '../../../base/first-few.ts';
import { PLACEHOLDER } from '../../../data/transforms/text.ts';
import { IDENTITY_ANNOTATIONS } from '../../../objects/cloud-identity.ts';
import type { Finding, MissingDependency } from '../../../records/scenario/feasibility-finding.ts';
import { type ProviderRegions, type RegionReference, referencesOf } from './references.ts';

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
  const groups = alike(remaining, (one) => [
    one.kind,
    one.value,
    one.kind === 'identity' && objectKey(one.user),
  ]);
  return groups.map((group) => ({
    ...(group.find(({ isRequired }) => isRequired) ?? group[0]),
    otherUsers: new Set(group.map(({ user }) => user)).size - 1,
  }));
}

const isUnlocated = ({ kind }: RegionReference): boolean =>
  kind !== 'registry' && kind !== 'resource' && kind !== 'zone';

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

// Builds the transform that removes a dependency on the source region when it is appended to the scenario's list.

/** Resources that the user names, so a replica can have the same name. Other ARNs end in a generated ID. */
const SAME_NAME_ARN =
  /^arn:[^:]+:(sqs|sns|dynamodb|kinesis|firehose|lambda|states|ssm|events|logs|ecr):|:kms:[^:]+:\d+:(alias\/|key\/mrk-)/;

/** The region names of AWS, Google Cloud and Azure. A name of one provider is useless in a host or ARN of another. */
const REGION_STYLES: readonly RegExp[] = [/^[a-z]{2}(-[a-z]+)+-\d+$/, /^[a-z]+-[a-z]+\d+$/, /^[a-z]+\d?$/];
const styleOf = (region: string): number => REGION_STYLES.findIndex((style) => style.test(region));

/** @param others all references found. A longer one that contains this value needs its own pair to stay intact. */
function suggestedTransform(
  reference: RegionReference,
  others: readonly RegionReference[],
  regions: ProviderRegions,
): TransformSpec {
  const { kind, key = '', value } = reference;
  const name = transformName(kind, value);
  const pairOf = (each: RegionReference) => ({ from: each.value, to: replacementOf(each, regions) });
  const pair = pairOf(reference);
  switch (kind) {
    case 'registry':
    case 'unlocated-registry':
    case 'internal-registry':
      return { name, images: [pair] };
    case 'zone':
      return { name, nodeLabels: [{ key, ...pair }] };
    case 'identity':
      return { name, match: `object.metadata.annotations['${key}'] == '${celEscaped(value)}'`, text: [pair] };
    case 'address':
    case 'resource':
    case 'resource-id': {
      // A bare region or zone would also match unrelated text in other objects.
      if (kind === 'resource' && !/[:/]/.test(value))
        return { name, match: "object.apiVersion.startsWith('storage.k8s.io/')", text: [pair] };
      const longer = others.filter((other) => other.value !== value && other.value.startsWith(value));
      const text = [pair, ...longer.slice(0, MAX_LONGER).map(pairOf)];
      return kind === 'address'
        ? { name, match: "object.kind in ['Gateway', 'Service']", text }
        : { name, text };
    }
  }
}

/** The digest keeps the names of several pasted transforms distinct. */
export const transformName = (prefix: string, value: string): string =>
  `${prefix}-${createHash('sha256').update(value).digest('hex').slice(0, 6)}`;

/** The end of a remedy. The transform is JSON, so it can be pasted into YAML or into `kubectl patch`. */
export function addTransformRemedy(transform: TransformSpec): string {
  const text = JSON.stringify(transform);
  const fill = text.includes(PLACEHOLDER) ? `, with ${PLACEHOLDER}… filled in` : '';
  return `add to spec.replication.transforms${fill}: ${text}`;
}

/** Keeps the remedy within the status's limit for messages. */
const MAX_LONGER = 8;

const celEscaped = (text: string): string => text.replace(/['\\]/g, '\\$&');

function replacementOf({ kind, value }: RegionReference, { source, recovery }: ProviderRegions): string {
  const isSameProvider =
    source !== undefined && recovery !== undefined && styleOf(source) === styleOf(recovery);
  const moved = (unknown: string): string =>
    isSameProvider
      ? value.replaceAll(source.toLowerCase(), recovery.toLowerCase())
      : `${PLACEHOLDER}${unknown}`;
  if (kind === 'registry' || kind === 'zone') return moved(kind.toUpperCase());
  if (kind === 'identity' || kind === 'address') return `${PLACEHOLDER}${kind.toUpperCase()}`;
  if (kind === 'unlocated-registry' || kind === 'internal-registry') return `${PLACEHOLDER}REGISTRY`;
  if (kind === 'resource-id') return `${PLACEHOLDER}ID`;
  return value.startsWith('arn:') && !SAME_NAME_ARN.test(value) ? `${PLACEHOLDER}ARN` : moved('NAME');
}
