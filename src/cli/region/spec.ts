/** Derives the fields of a RegionHealth from the options of `region add` and the cluster's nodes. Pure. */
import type { Fields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { regionHealthSpec } from '../../api/v1alpha1/region-health.ts';
import { bareHost } from '../../domain/base/proxy.ts';
import { nodesOfRegion } from '../../domain/executions/health/nodes.ts';
import { DEFAULT_ADMINISTRATORS } from '../../domain/records/access/grant.ts';
import type { SpecOptions } from './options.ts';

export interface RegionSpec {
  /** The fields to set. All others keep their stored value or get their default. */
  readonly fields: Fields;
  readonly region: string;
  readonly zones: readonly string[];
}

export interface SpecInput {
  readonly name: string;
  readonly nodes: readonly KubeObject[];
  readonly clusterRef: Fields;
  /** `spec.region` of the existing RegionHealth. */
  readonly storedRegion: string | undefined;
}

const OPTION_OF_FIELD: Readonly<Record<string, string>> = {
  region: '--region',
  probes: '--probe',
  clusterRef: '--server, --proxy-url or --service-account',
  failure: '--failure-for',
  access: '--scenarios-in or --namespaces',
};

/** @returns the spec, or the problem and its fix */
export function regionSpec(options: SpecOptions, input: SpecInput): RegionSpec | string {
  const { probe, failureFor, scenariosIn, namespaces, allow } = options;
  if (scenariosIn === undefined && (namespaces ?? allow) !== undefined)
    return '--namespaces and --allow apply to the scenarios in --scenarios-in: pass that option too';
  const team = scenariosIn?.find((one) => !DEFAULT_ADMINISTRATORS.includes(one));
  if (team !== undefined && namespaces === undefined)
    return `--scenarios-in ${team} needs --namespaces: list those that its scenarios may use, or '*' to let them control the region`;
  const found = findRegion(options.region ?? input.storedRegion, input);
  if (typeof found === 'string') return found;
  const probes = probe?.map((text, index) => parseProbe(text, index, found.zones));
  const invalidProbe = probes?.find((one) => typeof one === 'string');
  if (invalidProbe !== undefined) return invalidProbe;
  const fields = {
    region: found.region,
    clusterRef: input.clusterRef,
    ...(probes && { probes }),
    ...(failureFor !== undefined && { failure: { for: failureFor } }),
    ...(options.access && { access: options.access }),
    ...(scenariosIn && { access: [accessRule(scenariosIn, options)] }),
  };
  const [issue] = regionHealthSpec.safeParse(fields).error?.issues ?? [];
  if (issue === undefined) return { ...found, fields };
  return `${OPTION_OF_FIELD[String(issue.path[0])] ?? 'the name'} is invalid: spec.${issue.path.join('.')} ${issue.message}`;
}

const accessRule = (
  scenariosIn: readonly string[],
  { namespaces = ['*'], allow = [] }: SpecOptions,
): Fields => ({
  scenariosIn,
  namespaces,
  into: [...namespaces],
  ...Object.fromEntries(allow.map((permission) => [permission, true])),
});

function findRegion(
  given: string | undefined,
  { name, nodes }: SpecInput,
): Omit<RegionSpec, 'fields'> | string {
  const { regionsSeen } = nodesOfRegion(nodes, name);
  if (given === undefined && nodes.length === 0)
    return 'the cluster has no nodes to read the region from: pass --region with the value that their label topology.kubernetes.io/region will have';
  const choice = `pass --region with one of ${regionsSeen.join(', ')}`;
  if (given === undefined && regionsSeen.length > 1)
    return `the cluster has nodes in several regions: ${choice}`;
  const region = given ?? regionsSeen[0] ?? name;
  const zones = [...nodesOfRegion(nodes, region).zones.keys()].toSorted();
  return nodes.length > 0 && zones.length === 0
    ? `no node has the label topology.kubernetes.io/region=${region}: check --context, or ${choice}`
    : { region, zones };
}

function parseProbe(text: string, index: number, zones: readonly string[]): Fields | string {
  const [, zone, address = text] = /^([^=:/]+)=(.*)$/.exec(text) ?? [];
  if (zone !== undefined && zones.length > 0 && !zones.includes(zone))
    return `--probe names the zone ${zone}, which has no nodes: use one of ${zones.join(', ')}, or omit the zone`;
  const probe = { name: `probe-${index + 1}`, ...(zone !== undefined && { zone }) };
  const url = URL.parse(address);
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return { ...probe, http: { url: address } };
  if (url?.protocol === 'tcp:' && url.port !== '')
    return { ...probe, tcp: { host: bareHost(url), port: Number(url.port) } };
  return `--probe number ${index + 1} is invalid: write [ZONE=]https://HOST/PATH or [ZONE=]tcp://HOST:PORT`;
}
