/** Checks a recovery point for dependencies on the source region, with the facts that only the recovery cluster has. */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, refOf } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { objectsIn } from '../../../domain/data/platform/needs.ts';
import { type AddressUse } from '../../../domain/executions/feasibility/source-region/addresses.ts';
import {
  describeSourceDependencies,
  sourceDependencies,
} from '../../../domain/executions/feasibility/source-region/dependencies.ts';
import {
  referencesOf,
  withoutReferences,
} from '../../../domain/executions/feasibility/source-region/references.ts';
import { unswitchedHostNotes } from '../../../domain/graph/dns/unswitched-hosts.ts';
import { withoutKeptIps } from '../../../replication/restore/expected-changes.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { isKubeError } from '../../../system/kube/errors.ts';
import { readIfAllowed } from '../../optional-read.ts';
import { unmetDependencies } from '../../unmet-dependencies.ts';
import type { Inputs, OpenedPoint } from '../inputs.ts';

type SourceRegionInput = Pick<Inputs['periodic'], 'point' | 'request' | 'region'> & {
  readonly opened: Pick<OpenedPoint, 'stored'>;
};

/** Without `region`, which is down then, every dependency counts as missing. @throws KubeError */
export async function missingDependencies(
  input: Pick<SourceRegionInput, 'point' | 'request'> & Partial<Inputs['periodic']>,
  signal: AbortSignal,
) {
  const { point, request, region, dryRun } = input;
  const { spec, provider, isReversed } = request;
  const places = { source: spec.source.region, recovery: spec.recovery.region, provider, isReversed };
  const { transforms } = spec.replication;
  const changed = new Set(dryRun?.changes?.map(({ object }) => object));
  const unchanged = objectsIn(point).filter((object) => !changed.has(objectKey(object)));
  const unreported = (uses: readonly AddressUse[]): readonly AddressUse[] =>
    withoutKeptIps(region === undefined || isReversed === true ? uses : withoutReferences(uses), unchanged);
  return [
    ...unswitchedHostNotes(objectsIn(point), spec.dns),
    ...(await unmetDependencies(point, { ...places, transforms, unreported }, region?.cluster, signal)),
  ];
}

/** @throws KubeError */
export async function checkSourceRegion(
  { point, opened, request, region: { cluster } }: SourceRegionInput,
  signal: AbortSignal,
): Promise<ReturnType<typeof describeSourceDependencies>> {
  // The suggested transform would be inverted while replication is reversed.
  if (request.isReversed === true) return { findings: [], notes: [] };
  const { spec, provider, recoveryProvider, scenario } = request;
  const regions = { source: provider, recovery: recoveryProvider };
  const restored: KubeObject[] = [];
  for (const object of objectsIn(point)) {
    // A restore keeps the recovery cluster's own class of the same name, so the source's settings do not apply.
    const mayBeKept = object.metadata.namespace === undefined && referencesOf(object, regions).length > 0;
    const existing = mayBeKept ? await readIfAllowed(refOf(object), cluster, signal) : undefined;
    if (existing === undefined || isOurs(existing, scenario)) restored.push(object);
  }
  const dependencies = sourceDependencies({
    restored,
    captured: () => objectsIn(opened.stored),
    transforms: spec.replication.transforms,
    regions,
  });
  const hasIdentity = dependencies.some(({ kind }) => kind === 'identity');
  const issuer = hasIdentity ? await readIssuer(cluster, signal) : undefined;
  return describeSourceDependencies(dependencies, { name: spec.recovery.region, regions, issuer });
}

/** @returns undefined if the cluster does not publish its issuer, in which case the note does not name it */
async function readIssuer(cluster: Cluster, signal: AbortSignal): Promise<string | undefined> {
  try {
    return textAt(JSON.parse(await cluster.raw('/.well-known/openid-configuration', signal)), 'issuer');
  } catch (error) {
    if (isKubeError(error, 'Forbidden', 'NotFound') || error instanceof SyntaxError) return undefined;
    throw error;
  }
}
