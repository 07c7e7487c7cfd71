/** Parses the probes in a RegionHealth spec into targets and the zones that they cover. */
import { createHash } from 'node:crypto';
import type { RegionHealthSpec } from '../../api/v1alpha1/region-health.ts';
import type { ProbeTarget } from '../../system/probes/prober.ts';

export interface PlannedProbe {
  readonly name: string;
  /** Undefined for a region-level probe. */
  readonly zone: string | undefined;
  readonly target: ProbeTarget;
  /** The scenario whose application answers the probe, if the spec names one. */
  readonly scenario?: string | undefined;
  /**
   * A digest of the target. An edited probe starts with an empty history and must pass again. The digest is stored in
   * the status, so it must stay the same across versions.
   */
  readonly asked: string;
}

type ProbeSpec = RegionHealthSpec['probes'][number];

/** @returns a string that says which probe is invalid, if one is */
export function planProbes(spec: RegionHealthSpec): readonly PlannedProbe[] | string {
  const probes: PlannedProbe[] = [];
  for (const probe of spec.probes) {
    const target = targetOf(probe);
    if (target === undefined)
      return `spec.probes[${probe.name}]: needs exactly one of a valid http.url and tcp`;
    const { name, zone, scenario } = probe;
    probes.push({ name, zone, scenario, target, asked: digestOf(target) });
  }
  return probes;
}

function digestOf(target: ProbeTarget): string {
  const fields =
    target.kind === 'http'
      ? [target.url.href, target.expectedStatus.toSorted((a, b) => a - b)]
      : [target.host, target.port];
  return createHash('sha256').update(JSON.stringify(fields)).digest('hex').slice(0, 16);
}

function targetOf({ http, tcp }: ProbeSpec): ProbeTarget | undefined {
  if (http !== undefined && tcp === undefined && URL.canParse(http.url))
    return { kind: 'http', url: new URL(http.url), expectedStatus: http.expectedStatus };
  if (tcp !== undefined && http === undefined) return { kind: 'tcp', host: tcp.host, port: tcp.port };
  return undefined;
}
