/**
 * Switches DNS after `antipode recover`, which cannot do that itself. When the objective cluster returns, its Services
 * still name the old region, and external-dns would send users back there.
 */
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { listPublishedRecords } from '../../../dns/external-dns.ts';
import type { FencingDeps } from './read-fences.ts';
import type { FencingRequest } from './request.ts';

/** A record that cannot be switched yet is tried again in the next run. @throws KubeError */
export async function switchDnsAfterEmergency(
  { scenario, spec }: FencingRequest,
  { emergency, state, active, left }: Placement,
  deps: FencingDeps,
  signal: AbortSignal,
): Promise<void> {
  if (emergency !== true || state !== 'Whole' || spec.dns.records.length === 0) return;
  const published = await listPublishedRecords(deps.objective, scenario, signal);
  const side = active.region === spec.source.region ? 'source' : 'recovery';
  for (const record of spec.dns.records) {
    const { hostname } = record;
    if (!published.some((name) => name.hostname === hostname && name.region === left?.region)) continue;
    deps.assertLeading();
    const request = {
      scenario,
      record,
      side,
      regionName: active.region,
      region: deps.clusters.region(active.region, scenario),
    } as const;
    const result = await deps.announcer.announce(request, signal);
    const fields = { scenario: `${scenario.namespace}/${scenario.name}`, hostname };
    if (result.kind === 'announced')
      deps.log.info(fields, `switched a DNS record to ${active.region} after an emergency recovery`);
    else
      deps.log.warn(
        { ...fields, problem: result.message },
        'cannot switch a DNS record after an emergency recovery',
      );
  }
}
