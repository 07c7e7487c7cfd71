/** `antipode region add`: connects a region's cluster to the operator. Running it again changes only what differs. */

import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { dump } from 'js-yaml';
import { type Fields, fieldsAt, isFields, mapFields, mergeFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { objectName } from '../../api/v1alpha1/common.ts';
import { regionHealthSpec } from '../../api/v1alpha1/region-health.ts';
import { isAccountToken } from '../../domain/graph/selection/account-token.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { REGIONS, SECRETS } from '../../system/kube/resource-types.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { chooseConnection } from '../connection/objective.ts';
import { restrictedClient } from '../connection/restricted-client.ts';
import { type AddCommand, withObjective } from '../connection/with-objective.ts';
import { type CliContext, styleOf } from '../context.ts';
import { findingsText } from '../doctor/finding.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { line } from '../output/table.ts';
import { type RegionRequest, readRegisteredRegions, regionManifests } from './manifests.ts';
import { addRegionOperations } from './operations.ts';
import { type RegionOptions, withRegionOptions } from './options.ts';
import { verifyRegion } from './verify.ts';

export const addRegionCommand = (...[program, cli, ended]: Parameters<AddCommand>): Command => {
  const region = program
    .command('region')
    .description('Connect a region, and preview, test or move all of its applications');
  addRegionOperations(region, cli, ended);
  withRegionOptions(
    region
      .command('add')
      .description("Connect a region's cluster to the operator, or update its credentials and settings")
      .argument('<name>', 'name of the RegionHealth, such as eu-west'),
  ).action(async (name: string, options: RegionOptions) => ended(await addRegion(name, options, cli)));
  return region;
};

export async function addRegion(name: string, options: RegionOptions, cli: CliContext): Promise<Outcome> {
  const [issue] = objectName.safeParse(name).error?.issues ?? [];
  if (issue !== undefined) return problem(`the region's name ${issue.message}`);
  if (options.context === '') return problem("--context is empty: pass the context of the region's cluster");
  if (options.output === 'yaml' && options.dryRun !== true)
    return problem('-o yaml needs --dry-run: pass both');
  const chosen = await chooseConnection({ ...options, ...cli }, cli.clock.now());
  if (chosen.kind === 'problem') return problem(chosen.message);
  const client = cli.connect(chosen.connection, options.context);
  await using cluster = closing(restrictedClient(client, options.dryRun ? {} : { create: isAccountToken }));
  const request = { name, options, chosen, cluster };
  try {
    if (options.output === 'yaml') return await printManifests(request, cli);
    const create = ({ kind }: KubeObject) => kind === SECRETS.kind || kind === REGIONS.kind;
    return await withObjective(
      { ...options, context: options.objectiveContext },
      cli,
      (objective) => register(request, objective, cli),
      options.dryRun ? {} : { create, patch: [SECRETS, REGIONS] },
    );
  } catch (error) {
    // The general remedy suggests --context, which selects the region here.
    if (!(error instanceof KubeError && error.code === 'NotFound' && error.cluster === 'objective'))
      throw error;
    return problem(
      `${error.message}; is the operator installed there? Check --objective-context and --operator-namespace`,
    );
  }
}

/** Needs no objective cluster, so the manifests can be committed before the operator is installed. */
async function printManifests(request: RegionRequest, cli: CliContext): Promise<Outcome> {
  const manifests = await regionManifests(request, [], cli);
  if (typeof manifests === 'string') return problem(manifests);
  const { secret, regionHealth, newTokenSecret, warnings } = manifests;
  if (newTokenSecret !== undefined)
    return problem(
      `context ${request.options.context} has no token Secret for the kubeconfig, and a dry run creates none: set token.create=true in that region's chart, then run this command again`,
    );
  if (secret === undefined) return done(dump(regionHealth, { lineWidth: -1 }), warnings);
  const text = [secret, regionHealth].map((object) => dump(object, { lineWidth: -1 })).join('---\n');
  return done(text, [
    ...warnings,
    "the Secret contains the region's credentials: encrypt it before you commit it",
  ]);
}

async function register(request: RegionRequest, objective: Cluster, cli: CliContext): Promise<Outcome> {
  const { name, options } = request;
  const { operatorNamespace, timeout, dryRun = false } = options;
  const registered = await readRegisteredRegions(objective, operatorNamespace, cli);
  const manifests = await regionManifests(request, registered, cli);
  if (typeof manifests === 'string') return problem(manifests);
  const { spec, connection, newTokenSecret, warnings: notes } = manifests;
  const print = (text: string) => cli.stdout(`${line(text)}\n`);
  const report = ({ kind, metadata }: KubeObject, change: string) =>
    print(
      `${kind} ${[metadata.namespace, metadata.name].filter(Boolean).join('/')} ${change}${dryRun ? ' (dry run)' : ''}`,
    );
  print(`${name}: ${connection.server}, region ${spec.region}, zones ${spec.zones.join(', ') || 'unknown'}`);
  if (newTokenSecret !== undefined) report(newTokenSecret, `created in ${options.context}`);
  if (manifests.secret !== undefined)
    report(manifests.secret, await save(objective, SECRETS, manifests.secret, dryRun, cli.signal));
  report(manifests.regionHealth, await save(objective, REGIONS, manifests.regionHealth, dryRun, cli.signal));
  if (dryRun || !options.wait) return done('', notes);

  cli.stderr(`Waiting for the operator to check ${name}…\n`);
  const { digest } = connection;
  const findings = await verifyRegion(objective, { name, digest, operatorNamespace, timeout }, cli);
  const text = findingsText(findings, styleOf(cli));
  if (findings.every(({ state }) => state !== 'Wrong')) return done(text, notes);
  const message = `region ${name} is saved, but failed the operator's check. Fix the error and run this command again; if the operator needs another route to the API server, add --server, --proxy-url or --certificate-authority`;
  return { ...problem(message), text, notes };
}

/** Creates the object, or sets its fields in the existing one and keeps all others. @throws KubeError */
async function save(
  objective: Cluster,
  type: ResourceType,
  object: KubeObject,
  isDryRun: boolean,
  signal: AbortSignal,
): Promise<'created' | 'updated' | 'unchanged'> {
  const existing = await objective.get(type, object.metadata, signal);
  if (existing === undefined) {
    if (!isDryRun) await objective.create(object, signal);
    return 'created';
  }
  const { apiVersion: _, kind: __, metadata, ...fields } = object;
  const { annotations } = metadata;
  const patch = mergeFields(removals(existing, fields), {
    ...fields,
    ...(annotations && { metadata: { annotations } }),
  });
  if (isDeepStrictEqual(comparable(existing, patch), comparable(existing, {}))) return 'unchanged';
  if (!isDryRun) await objective.mergePatch(type, metadata, patch, signal);
  return 'updated';
}

/** `clusterRef` is replaced whole, so that neither the other method nor a removed part of the route remains. */
function removals(existing: KubeObject, wanted: Fields): Fields {
  const [before, after] = [existing, wanted].map((object) => fieldsAt(object, 'spec', 'clusterRef'));
  return before && after ? { spec: { clusterRef: absentFrom(after, before) } } : {};
}

/** A merge patch that removes the fields which only `before` has. */
const absentFrom = (after: Fields, before: Fields): Fields =>
  mapFields(before, (value, key) => {
    const kept = after[key] ?? null;
    return isFields(kept) && isFields(value) ? absentFrom(kept, value) : kept;
  });

/** The object's content after a merge patch, with the defaults that the API server adds to a RegionHealth. */
function comparable(object: KubeObject, patch: Fields): unknown {
  const { spec, data, metadata } = mergeFields(object, patch);
  return { data, metadata, spec: regionHealthSpec.safeParse(spec).data ?? spec };
}
