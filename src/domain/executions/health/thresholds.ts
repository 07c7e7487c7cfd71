/** Parses the thresholds and durations in a RegionHealth spec, and reports every invalid field. */
import type { RegionHealthSpec } from '../../../api/v1alpha1/region-health.ts';
import { type Millis, millis, parseDuration, seconds } from '../../base/time.ts';
import type { RegionRules, ZoneThreshold } from './evidence.ts';
import type { Timing } from './hysteresis.ts';

export interface HealthRules {
  readonly region: RegionRules;
  readonly timing: Timing;
  /** Views that must agree on Failed, more than half of all; undefined without a quorum. */
  readonly required: number | undefined;
  /** Time from the start of one observation to the start of the next. */
  readonly interval: Millis;
  readonly probeTimeout: Millis;
  /** Timeout for the API server check. */
  readonly controlPlaneTimeout: Millis;
}

export type RulesOutcome =
  | { readonly kind: 'rules'; readonly rules: HealthRules }
  | { readonly kind: 'invalid'; readonly message: string };

/** A shorter interval would put noticeable load on the monitored region. */
const MIN_INTERVAL = millis(500);
/** A probe timeout may be as low as 100 ms, but a TLS handshake with a distant API server needs longer. */
const DEFAULT_CONTROL_PLANE_TIMEOUT = seconds(2);
/**
 * An interval below this signals that the outage time must be precise. An unresponsive API server delays the next
 * check, and with it the recorded start of the outage, so its timeout is then reduced to the interval.
 */
const PRECISE_INTERVAL_LIMIT = seconds(1);
/** Consecutive observations that may be missed before the timers reset. */
const MAX_MISSED_OBSERVATIONS = 3;

export function rulesOf(spec: RegionHealthSpec): RulesOutcome {
  const problems: string[] = [];
  const read = (field: string, text: string, minimum: Millis): Millis => {
    const value = parseDuration(text);
    if (value !== undefined && value >= minimum) return value;
    if (value === undefined) problems.push(`${field}: "${text}" is not a duration such as 30s`);
    else problems.push(`${field}: must be at least ${minimum} ms`);
    return millis(0);
  };
  const interval = read('spec.interval', spec.interval, MIN_INTERVAL);
  const probeTimeout = read('spec.probeTimeout', spec.probeTimeout, millis(1));
  const failFor = read('spec.failure.for', spec.failure.for, millis(0));
  const recoverAfter = read('spec.failure.recoverAfter', spec.failure.recoverAfter, millis(0));
  const { maxLatency, maxErrors } = spec.failure;
  const latency =
    maxLatency === undefined ? undefined : read('spec.failure.maxLatency', maxLatency, millis(1));
  const zones = readThreshold(spec.failure.zones);
  if (zones === undefined)
    problems.push(
      `spec.failure.zones: "${spec.failure.zones}" must be a positive integer or a percentage from 1% to 100%`,
    );
  const required = readRequired(spec, problems);
  if (zones === undefined || problems.length > 0) return { kind: 'invalid', message: problems.join('; ') };
  const forControlPlane = interval < PRECISE_INTERVAL_LIMIT ? interval : DEFAULT_CONTROL_PLANE_TIMEOUT;
  const controlPlaneTimeout = millis(Math.max(probeTimeout, forControlPlane));
  const maxGap = millis(
    MAX_MISSED_OBSERVATIONS * (interval + Math.max(probeTimeout, DEFAULT_CONTROL_PLANE_TIMEOUT)),
  );
  const minReadyPercent = Number(spec.failure.minReadyNodes.replace('%', ''));
  const maxErrorPercent = maxErrors === undefined ? undefined : Number.parseInt(maxErrors, 10);
  const probesSuffice = spec.failure.probesSuffice === true;
  const region = { zones, minReadyPercent, maxLatency: latency, maxErrorPercent, probesSuffice };
  const timing = { failFor, recoverAfter, maxGap };
  return { kind: 'rules', rules: { region, timing, required, interval, probeTimeout, controlPlaneTimeout } };
}

function readRequired({ quorum }: RegionHealthSpec, problems: string[]): number | undefined {
  if (quorum === undefined) return undefined;
  const all = quorum.observers.length + 1;
  const majority = Math.floor(all / 2) + 1;
  const { required = majority } = quorum;
  if (required < majority || required > all)
    problems.push(`spec.quorum.required: must be from ${majority} to ${all}, because ${all} clusters vote`);
  return required;
}

function readThreshold(zones: number | string): ZoneThreshold | undefined {
  const match = /^(\d{1,3})(%?)$/.exec(String(zones));
  if (match === null) return undefined;
  const value = Number(match[1]);
  if (value < 1) return undefined;
  if (match[2] === '') return { kind: 'count', count: value };
  return value <= 100 ? { kind: 'percent', percent: value } : undefined;
}
