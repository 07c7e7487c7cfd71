/** Explains a region's verdict in one sentence, with a remedy where the configuration is incomplete. */
import { counted } from '../../base/first-few.ts';
import { sumOf } from '../../base/quantity.ts';
import { summarizeCauses, summarizeGroups } from './causes.ts';
import { type RegionEvidence, type RegionRules, type RegionView, talliesOf } from './evidence.ts';
import { describeUnproven } from './probe-history.ts';
import { exceededLimits, type ZoneVerdict } from './zone.ts';

/** Returns a sentence without a full stop. It contains no values that change with every observation. */
export function explainRegion(evidence: RegionEvidence, rules: RegionRules, view: RegionView): string {
  if (evidence.controlPlane.kind === 'answers' && evidence.controlPlane.isIdle === true)
    return 'the cluster is scaled to zero nodes; it can take over if its autoscaler adds nodes for pending Pods';
  if (evidence.controlPlane.kind === 'answers' && evidence.controlPlane.another) return ANOTHER_CLUSTER;
  const parts =
    view.verdict === 'Failed'
      ? [describeOutage(evidence, view), describeThreshold(view), describeNeverPassed(view)]
      : [
          describeApiServer(evidence),
          explainMissingNodes(evidence, view),
          remedy(evidence, view),
          describeNeverPassed(view),
          describeZones(view),
        ];
  const probes = regionProbes(evidence, rules, view);
  return [...parts, probes, describeIgnored(evidence), suggestCause(evidence, view)]
    .filter((part) => part !== '')
    .join('; ');
}

const ANOTHER_CLUSTER =
  'the kubeconfig points to a different cluster than before, so Antipode does not use it: restore the correct kubeconfig, or accept a rebuilt cluster with kubectl dr region add --replace';

const describeIgnored = ({ ignoredProbes = [] }: RegionEvidence): string =>
  ignoredProbes.length === 0
    ? ''
    : `ignoring ${counted(ignoredProbes.length, 'probe')} of a fenced application`;

/** Describes the probes that have never passed, with their current errors. */
export const describeNeverPassed = (view: RegionView): string =>
  describeUnproven(talliesOf(view).flatMap((tally) => tally.unproven));

/** Suggests the likely cause when probes fail although the region itself is healthy. */
function suggestCause({ controlPlane }: RegionEvidence, view: RegionView): string {
  const { verdict, zonesLost } = view;
  const failing = sumOf(talliesOf(view), (tally) => tally.failing);
  const unexpected = sumOf(talliesOf(view), (tally) => tally.unexpected);
  if (controlPlane.kind === 'silent' || verdict !== 'Degraded' || failing === 0 || zonesLost > 0) return '';
  const looksLike =
    unexpected < failing
      ? 'an application outage'
      : 'a probe misconfiguration (the endpoints respond, but not as expected)';
  return `the API server is reachable and no zone has lost its nodes, so this looks like ${looksLike}`;
}

/** For example: `All 3 zones are down (connection refused) and the API server is unreachable`. */
function describeOutage(evidence: RegionEvidence, { zones }: RegionView): string {
  const failed = zones.filter((zone) => zone.state === 'Failed');
  const [cause, ...otherCauses] = new Set(failed.map((zone) => zone.cause));
  const isUniform = failed.length === zones.length && otherCauses.length === 0;
  const outage = `${countZonesDown(failed, zones.length)} (${isUniform ? cause : summarizeCauses(failed)})`;
  const apiServer = describeApiServer(evidence);
  return apiServer === '' ? outage : `${outage} and ${apiServer}`;
}

function countZonesDown(failed: readonly ZoneVerdict[], total: number): string {
  if (failed.length < total)
    return `${failed.length} of ${total} zones ${failed.length === 1 ? 'is' : 'are'} down`;
  if (total === 1) return `Zone ${failed[0]?.name} is down`;
  return total === 2 ? 'Both zones are down' : `All ${total} zones are down`;
}

function describeThreshold({ zones, zonesFailed, zonesNeeded }: RegionView): string {
  return zonesFailed === zones.length ? '' : `the failure threshold is ${counted(zonesNeeded, 'zone')}`;
}

function describeZones(view: RegionView): string {
  if (view.zones.length === 0) return '';
  const impaired = view.zones.filter((zone) => zone.state === 'Failed' || zone.state === 'Degraded');
  const healthy = view.zones.filter((zone) => zone.state === 'Healthy').length;
  const count = `${healthy} of ${view.zones.length} zones healthy`;
  const causes = summarizeGroups(impaired, (names, { state, cause }) => `${names} ${state}: ${cause}`);
  return impaired.length === 0 ? count : `${count} (${causes})`;
}

function describeApiServer({ controlPlane }: RegionEvidence): string {
  return controlPlane.kind === 'silent' ? `the API server ${controlPlane.why}` : '';
}

/** Explains why no nodes were found for the region, and the consequence. */
function explainMissingNodes(evidence: RegionEvidence, view: RegionView): string {
  const { controlPlane, region, zonesDiscovered } = evidence;
  if (controlPlane.kind === 'silent') return zonesDiscovered ? '' : NEVER_DISCOVERED;
  const regionLabels = controlPlane.regionsSeen.join(', ');
  // If the cluster has lost its nodes, each zone's message already reports that.
  if (controlPlane.found || (zonesDiscovered && regionLabels === '')) return '';
  const message =
    regionLabels === ''
      ? 'the cluster has no nodes'
      : `no node has the label topology.kubernetes.io/region=${region} (found: ${regionLabels}): correct spec.region, or the kubeconfig if it points to the wrong cluster`;
  if (zonesDiscovered || view.zonesFailed === 0) return message;
  return `${message}; no zones were discovered in this cluster, so the region cannot be marked Failed`;
}

export const NEVER_DISCOVERED = 'no zones were ever discovered, so the region cannot be marked Failed';

function remedy(evidence: RegionEvidence, view: RegionView): string {
  const hasProbes = evidence.probes.length > 0 || view.zones.some((zone) => zone.probes.total > 0);
  const { controlPlane } = evidence;
  if (controlPlane.kind === 'answers') return '';
  if (!controlPlane.indicatesOutage && (view.zonesFailed > 0 || view.probes.failing > 0))
    return 'node status is unknown, and failing probes alone do not mark the region Failed';
  if (hasProbes) return '';
  return 'without probes Antipode cannot tell whether traffic is served, so the region cannot be marked Failed: add probes';
}

function regionProbes(evidence: RegionEvidence, rules: RegionRules, view: RegionView): string {
  const { total, passing, failing, failures } = view.probes;
  if (evidence.probes.length === 0) return '';
  if (failing > 0) return `${failing} of ${total} region-level probes failing (${summarizeCauses(failures)})`;
  const exceeded = exceededLimits(view.probes, rules);
  if (exceeded !== undefined) return `region-level ${exceeded}`;
  if (passing > 0 && view.zonesFailed >= view.zonesNeeded)
    return `${passing} of ${total} region-level probes passing, so traffic is being served`;
  return '';
}
