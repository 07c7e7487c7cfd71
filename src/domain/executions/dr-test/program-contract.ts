/** The ports, variables, arguments and exit codes that the operator shares with `src/recovery/dr-test/programs`. */
import type { Millis } from '../../base/time.ts';

export const ALLOWED_PORT = 8080;
export const FORBIDDEN_PORT = 8081;
/** The ConfigMap key and the environment variable that hold the helper's ClusterIP. */
export const HELPER_ADDRESS = 'ANTIPODE_HELPER_ADDRESS';
/** Likewise for the lines that Pods add to /etc/hosts. */
export const PINNED_HOSTS = 'ANTIPODE_PINNED_HOSTS';
export const DNS_PORT = 53;

/** The results of an {@link IsolationCheck} that fails. */
export const EXIT_CODES = {
  /** The forbidden port was still reachable. */
  leak: 10,
  /** The allowed port was not reachable, so nothing was shown. */
  cutOff: 11,
  /** The Pod is isolated, but cannot resolve names. The last word of its output lists its DNS servers. */
  noDns: 12,
} as const;

export interface IsolationCheck {
  /** How long the forbidden port may stay reachable. */
  readonly leakSeconds: number;
  /** How long the allowed port may stay unreachable. */
  readonly cutOffSeconds: number;
  /** A name that must then resolve within `seconds`. */
  readonly dns?: { readonly name: string; readonly seconds: number };
  readonly ports: { readonly allowed: number; readonly forbidden: number };
}

/**
 * Pairs of a name that the application uses and the actual one, both without the cluster domain, such as
 * `['shop.svc', 'drill-1-shop.svc']`. They cover all names below them. The first match counts in both directions.
 */
export type DnsAliases = readonly (readonly [alias: string, actual: string])[];

/** An HTTP request that the helper Pod sends. */
export interface HelperRequest {
  readonly scheme: 'http' | 'https';
  readonly host: string;
  readonly port: number;
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  readonly timeout: Millis;
  /** A longer body is truncated. */
  readonly maxResponseBytes: number;
}
