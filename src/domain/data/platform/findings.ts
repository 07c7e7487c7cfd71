/**
 * Reports the needs that neither the recovery region nor another scenario meets, and the state that add-ons leave
 * behind. Pure.
 */

import { fieldsAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { matchesWildcard } from '../../base/wildcard.ts';
import { hostnamesOf } from '../../graph/dns/desired.ts';
import { releaseOf } from '../../graph/selection/cluster-components.ts';
import { isSystemNamespace } from '../../graph/selection/cluster-supplied.ts';
import { isCustom, isCustomResource, kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { type ScenarioObject, specOf } from '../../records/scenario/facts.ts';
import type { Finding, MissingDependency } from '../../records/scenario/feasibility-finding.ts';
import { type Link, type Need, providerId } from './needs.ts';

/** Something that the recovery region lacks. */
export interface Unserved extends Link, Pick<Need, 'by'> {
  readonly impact: NonNullable<Link['impact']>;
  /** The providers that the scenario's access rules let it know of. */
  readonly visible: readonly string[];
}

const isInjector = ({ by }: Unserved): boolean => parseRefKey(by)?.kind === 'MutatingWebhookConfiguration';

const CONSEQUENCES: Readonly<Record<Need['impact'], string>> = {
  timeout: 'it would never become ready',
  unreachable: 'it would get no traffic',
  untested: 'it may not work: no DR test has shown that it does without that controller',
  unmanaged: 'nothing would keep it up to date',
};

/** @param arriving the other scenarios that protect a namespace towards `region` */
export function judgePlatform(
  unserved: readonly Unserved[],
  region: string,
  arriving: (namespace: string) => readonly ScenarioObject[],
): { findings: readonly Finding[]; notes: readonly MissingDependency[] } {
  const bringers = ({ providers }: Unserved): readonly ScenarioObject[] =>
    providers.flatMap((key) =>
      arriving(parseRefKey(key)?.namespace ?? '')
        .filter(willRecover)
        .filter(
          // A new scenario reports for itself that it has not been checked.
          ({ status }) =>
            status.feasibility?.accepted === undefined ||
            key.startsWith('Secret/') ||
            status.platform?.serves?.includes(providerId(key)),
        ),
    );
  const missing = unserved.filter((one) => one.host === undefined && bringers(one).length === 0);
  const describe = ({ by, what, impact, visible: [provider] }: Unserved): MissingDependency =>
    impact === 'unknown'
      ? {
          object: by,
          message: `it needs ${what}, and ${region} shows no sign of one, so it may never become ready`,
          remedy: `install one in ${region}, or create such an object there to show that it works`,
        }
      : {
          object: by,
          message: `it needs ${what}, which ${region} lacks and no scenario brings, so ${CONSEQUENCES[impact]}`,
          remedy: provider?.startsWith('Secret/')
            ? `create either of them in ${region}`
            : `install or start that in ${region}${provider === undefined ? '' : `; if it is not installed there, you can also protect ${isSystemNamespace(parseRefKey(provider)?.namespace) ? `${provider} with a policy's objects.include` : `the namespace of ${provider}`}`}`,
        };
  return {
    findings: [
      ...missing
        .filter(({ impact }) => impact !== 'unmanaged' && impact !== 'unknown')
        .map(
          (one): Finding => ({
            ...describe(one),
            reason: 'ControllerMissing',
            ...(one.impact === 'untested' && { mayStart: true }),
          }),
        ),
      ...unserved.flatMap((one) =>
        one.host === undefined ? [] : registryFindings(one, one.host, bringers(one)),
      ),
    ],
    // A point has its own note about a missing webhook.
    notes: missing
      .filter((one) => one.impact === 'unknown' || (one.impact === 'unmanaged' && !isInjector(one)))
      .map(describe),
  };
}

function registryFindings(
  { by, visible: [route] }: Unserved,
  host: string,
  bringers: readonly ScenarioObject[],
): readonly Finding[] {
  const isOwn = parseRefKey(route ?? '')?.namespace === parseRefKey(by)?.namespace;
  const isSwitched = bringers.some((one) =>
    hostnamesOf(specOf(one)).some((name) => matchesWildcard(name, host)),
  );
  if (isSwitched && !isOwn) return [];
  const mirror = 'pull from a registry outside the region, with `images` in spec.replication.transforms';
  const record = `add ${host} to spec.dns.records of the registry's scenario, or ${mirror}`;
  const [cause, remedy] = isOwn
    ? ['the registry is recovered together with it', mirror]
    : bringers.length === 0
      ? ['no scenario recovers the registry', `protect its namespace and ${record}`]
      : ['no DNS record switches that name', record];
  const message = `its image could not be pulled in an outage: ${host} is served by ${route} in the source, and ${cause}`;
  return [{ object: by, reason: 'DependsOnSourceRegion', message, remedy }];
}

const willRecover = (scenario: ScenarioObject): boolean =>
  !specOf(scenario).suspend &&
  scenario.status.ownership === undefined &&
  (scenario.status.recoveryPoint ?? scenario.status.placement) !== undefined;

/** Lists Secrets and custom resources, except the parts of the installation, such as its webhook's certificate. */
export function addOnState(objects: readonly KubeObject[]): readonly KubeObject[] {
  const workloads = objects.filter((object) => podTemplatesOf(object).length > 0);
  const releases = new Set(workloads.flatMap((workload) => releaseOf(workload) ?? []));
  const named = new Set(
    JSON.stringify(workloads.flatMap(podTemplatesOf).map(({ spec }) => spec)).split(/[^\w.-]+/),
  );
  return objects.filter((object) => {
    const { name, namespace, ownerReferences = [] } = object.metadata;
    if (namespace === undefined || releases.has(releaseOf(object) ?? '')) return false;
    if (kindOf(object) !== 'Secret') return isCustomResource(object) && ownerReferences.length === 0;
    return (
      !named.has(name) &&
      textAt(object, 'type') !== 'helm.sh/release.v1' &&
      ownerReferences.every(({ apiVersion }) => isCustom(groupOf(apiVersion)))
    );
  });
}

/** @param there the recovery region's object of that name */
export function leftBehindNotes(
  object: KubeObject,
  there: KubeObject | undefined,
  region: string,
): readonly MissingDependency[] {
  const isEqual = Object.entries(fieldsAt(object, 'data') ?? {}).every(
    ([key, value]) => textAt(there, 'data', key) === value,
  );
  if (there !== undefined && isEqual) return [];
  const message = `it is not restored, because ${region} has its own installation of this add-on, which ${there === undefined ? 'lacks it' : 'has other data in it'}`;
  const remedy = `copy it to ${region}, in an outage from the output of kubectl dr export; if that region does not need it, add it to spec.resources.exclude`;
  return [{ object: objectKey(object), message, remedy }];
}
