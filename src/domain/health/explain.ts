/** This file says in one sentence why a region has its verdict, and what to do where something is missing. */
import { firstFew } from '../first-few.ts';
import type { RegionEvidence, RegionRules, RegionView } from './evidence.ts';
import { pastLimits, type ZoneVerdict } from './zone.ts';

/** Zones named in a message; the others are in the status. */
const NAMED_ZONES = 4;
const NAMED_PROBES = 4;

/** A sentence without a full stop, free of values that move with every observation. */
export function explainRegion(evidence: RegionEvidence, rules: RegionRules, view: RegionView): string {
  const parts =
    view.verdict === 'Failed'
      ? [zonesFailed(view), silence(evidence)]
      : [silence(evidence), unseen(evidence, view), remedy(evidence, view), unproven(view), zonesAre(view)];
  const probes = regionProbes(evidence, rules, view);
  return [...parts, probes, blame(evidence, view)].filter((part) => part !== '').join('; ');
}

/** Probes that prove nothing, with what they say. */
export const unproven = ({ zones, probes }: Pick<RegionView, 'zones' | 'probes'>): string =>
  firstFew(
    [probes, ...zones.map((zone) => zone.probes)].flatMap((tally) => tally.unproven),
    NAMED_PROBES,
  );

/** What failing probes look like while the region itself is well. */
function blame({ controlPlane }: RegionEvidence, { verdict, zones, zonesLost, probes }: RegionView): string {
  const all = [probes, ...zones.map((zone) => zone.probes)];
  const failing = all.reduce((sum, tally) => sum + tally.failing, 0);
  const strange = all.reduce((sum, tally) => sum + tally.strange, 0);
  if (controlPlane.kind === 'silent' || verdict !== 'Degraded' || failing === 0 || zonesLost > 0) return '';
  const looksLike =
    strange < failing
      ? 'an outage of the application'
      : 'a mistake in the probes, which are answered, but not as they expect';
  return `the control plane answers and no zone has lost its nodes, so this looks like ${looksLike}`;
}

function zonesFailed(view: RegionView): string {
  const failed = view.zones.filter((zone) => zone.state === 'Failed');
  const threshold = view.zonesNeeded === view.zones.length ? 'all' : String(view.zonesNeeded);
  const count = `${failed.length} of ${view.zones.length} zones failed`;
  return `${count} (${threshold} needed): ${namedZones(failed)}`;
}

function zonesAre(view: RegionView): string {
  if (view.zones.length === 0) return '';
  const unwell = view.zones.filter((zone) => zone.state === 'Failed' || zone.state === 'Degraded');
  const healthy = view.zones.filter((zone) => zone.state === 'Healthy').length;
  const count = `${healthy} of ${view.zones.length} zones healthy`;
  return unwell.length === 0 ? count : `${count}: ${namedZones(unwell)}`;
}

function namedZones(zones: readonly ZoneVerdict[]): string {
  const texts = zones.map((zone) => `${zone.name} ${zone.state} (${zone.message})`);
  return firstFew(texts, NAMED_ZONES);
}

function silence({ controlPlane }: RegionEvidence): string {
  return controlPlane.kind === 'silent' ? `the control plane ${controlPlane.why}` : '';
}

/** Why there are no nodes of the region, and what that is for. */
function unseen(evidence: RegionEvidence, view: RegionView): string {
  const { controlPlane, region, zonesDiscovered } = evidence;
  if (controlPlane.kind === 'silent')
    return zonesDiscovered ? '' : 'its zones were never seen, so it cannot be judged Failed';
  const seen = controlPlane.regionsSeen.join(', ');
  // Of a cluster that lost its nodes each zone says so.
  if (controlPlane.found || (zonesDiscovered && seen === '')) return '';
  const nodes =
    seen === ''
      ? 'the cluster has no nodes'
      : `no node carries topology.kubernetes.io/region=${region}, only ${seen}`;
  const told = controlPlane.another ? anotherCluster(nodes, seen) : `${nodes}${seen === '' ? '' : CORRECT}`;
  if (zonesDiscovered || view.zonesFailed === 0) return told;
  return `${told}; its zones were never seen in this cluster, so it cannot be judged Failed`;
}

const CORRECT = ': correct spec.region, or the kubeconfig if it is of another cluster';

function anotherCluster(nodes: string, regionsSeen: string): string {
  const todo = `put the right kubeconfig back${regionsSeen === '' ? '' : ', or correct spec.region'}`;
  return `the kubeconfig leads to another cluster than the one that the nodes of the region were seen in, and ${nodes}: ${todo}`;
}

function remedy(evidence: RegionEvidence, view: RegionView): string {
  const hasProbes = evidence.probes.length > 0 || view.zones.some((zone) => zone.probes.total > 0);
  const { controlPlane } = evidence;
  if (controlPlane.kind === 'answers') return '';
  if (!controlPlane.asIfLost && (view.zonesFailed > 0 || view.probes.failing > 0))
    return 'that does not tell that its nodes are lost, and failing probes alone do not make it Failed';
  if (hasProbes) return '';
  return 'without probes nothing tells whether users are served, so it cannot become Failed: add probes';
}

function regionProbes(evidence: RegionEvidence, rules: RegionRules, view: RegionView): string {
  const { total, passing, failing, failures } = view.probes;
  if (evidence.probes.length === 0) return '';
  if (failing > 0) return `${failing} of ${total} probes of the region fail (${failures.join(', ')})`;
  const poor = pastLimits(view.probes, rules);
  if (poor !== undefined) return `the region's ${poor}`;
  if (passing > 0 && view.zonesFailed >= view.zonesNeeded)
    return `${passing} of ${total} probes of the region pass, so users are served`;
  return '';
}
