/** Builds the transform that removes a dependency on the source region when it is appended to the scenario's list. */
import { createHash } from 'node:crypto';
import type { TransformSpec } from '../../../../api/v1alpha1/dr-scenario-transforms.ts';
import { PLACEHOLDER } from '../../../data/transforms/text.ts';
import type { ProviderRegions, RegionReference } from './references.ts';

/** Resources that the user names, so a replica can have the same name. Other ARNs end in a generated ID. */
const SAME_NAME_ARN =
  /^arn:[^:]+:(sqs|sns|dynamodb|kinesis|firehose|lambda|states|ssm|events|logs|ecr):|:kms:[^:]+:\d+:(alias\/|key\/mrk-)/;

/** The region names of AWS, Google Cloud and Azure. A name of one provider is useless in a host or ARN of another. */
const REGION_STYLES: readonly RegExp[] = [/^[a-z]{2}(-[a-z]+)+-\d+$/, /^[a-z]+-[a-z]+\d+$/, /^[a-z]+\d?$/];
const styleOf = (region: string): number => REGION_STYLES.findIndex((style) => style.test(region));

/** @param others all references found. A longer one that contains this value needs its own pair to stay intact. */
export function suggestedTransform(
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
  switch (kind) {
    case 'registry':
      return moved('REGISTRY');
    case 'unlocated-registry':
    case 'internal-registry':
      return `${PLACEHOLDER}REGISTRY`;
    case 'zone':
      return moved('ZONE');
    case 'identity':
      return `${PLACEHOLDER}IDENTITY`;
    case 'address':
      return `${PLACEHOLDER}ADDRESS`;
    case 'resource-id':
      return `${PLACEHOLDER}ID`;
    case 'resource':
      return value.startsWith('arn:') && !SAME_NAME_ARN.test(value) ? `${PLACEHOLDER}ARN` : moved('NAME');
  }
}
