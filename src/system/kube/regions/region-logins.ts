/**
 * Keeps a short-lived token for each region in `regionIdentities`, in memory only.
 *
 * Tokens are renewed in the background and without the region's help. No request waits for an issuer, so a slow issuer
 * cannot look like a region outage, and a region can return after any length of time.
 */
import type { RegionIdentities, RegionIdentity } from '../../../api/region-identities.ts';
import { truncate } from '../../../api/truncate.ts';
import { type Clock, elapsed, type Instant, millis, minutes, seconds } from '../../../domain/base/time.ts';
import { orAborted, waitAtMost, withDeadline } from '../../runtime/deadline.ts';
import { describeError, type Log } from '../../runtime/log.ts';
import type { Connection } from '../client/kubeconfig.ts';

export interface IssuedToken {
  readonly token: string;
  readonly expiresAt: Instant;
  /** Known for projected tokens, which are read again even if the kubelet has stopped replacing them. */
  readonly issuedAt?: Instant | undefined;
}

export interface TokenRequest {
  readonly region: string;
  readonly identity: Exclude<RegionIdentity, { provider: 'InCluster' }>;
  /** Has the projected tokens, each named after its region. */
  readonly directory: string;
}

/** @throws an error whose message contains no credentials */
export type IssueToken = (request: TokenRequest, signal: AbortSignal) => Promise<IssuedToken>;

export interface LoginSources {
  readonly identities: RegionIdentities;
  readonly directory: string;
  readonly issue: IssueToken;
  /** The operator's connection to the objective cluster. */
  readonly own: Connection;
}

export type Login = { readonly provider: RegionIdentity['provider'] } & (
  | { readonly kind: 'own'; readonly connection: Connection }
  /** The last token stays in use even after its expiry, so that an outage of the region is still detected. */
  | {
      readonly kind: 'token';
      readonly issued: IssuedToken;
      readonly problem: string | undefined;
      readonly arn?: string;
    }
  | { readonly kind: 'none'; readonly problem: string }
);

const FIRST_TOKEN_WAIT = seconds(5);
const ISSUE_DEADLINE = seconds(20);
const MIN_INTERVAL = seconds(5);
const MAX_INTERVAL = minutes(1);
const TOLERATED_FAILURES = 2;
/** The kubelet replaces a token when a fifth of its lifetime is left. */
const OVERDUE_SHARE = 1 / 7;

export interface LoginDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** Called with the name of a RegionHealth whose access may have changed. Only enqueue here. */
  readonly onChange: (region: string) => void;
}

export function startRegionLogins(sources: LoginSources, deps: LoginDeps, signal: AbortSignal) {
  const logins = new Map<string, Login>();
  const firstAttempts: Promise<void>[] = [];
  for (const [region, identity] of Object.entries(sources.identities)) {
    const { provider } = identity;
    if (provider === 'InCluster') {
      logins.set(region, { provider, kind: 'own', connection: sources.own });
      continue;
    }
    logins.set(region, { provider, kind: 'none', problem: 'the issuer has not responded yet' });
    const request = { region, identity, directory: sources.directory };
    const follow = async (attempted: () => void): Promise<void> => {
      for await (const login of renewals(request, sources.issue, deps, signal)) {
        logins.set(region, login);
        deps.onChange(region);
        attempted();
      }
    };
    const stopped = (error: unknown): void => {
      if (!signal.aborted)
        deps.log.error({ region, error: describeError(error) }, 'token renewal has stopped');
    };
    firstAttempts.push(new Promise((resolve) => void follow(resolve).catch(stopped)));
  }
  return {
    /** Returns the same object until the login changes. Undefined if the region has no identity. */
    of: (region: string): Login | undefined => logins.get(region),
    /** Waits briefly for the first attempts. One slow issuer must not hold up the other regions. */
    started: async (waiting: AbortSignal): Promise<void> => {
      if (firstAttempts.length > 0)
        await waitAtMost(deps.clock, FIRST_TOKEN_WAIT, Promise.all(firstAttempts), waiting);
    },
  };
}

/** Yields the login after each attempt. @throws the signal's reason */
async function* renewals(
  request: TokenRequest,
  issue: IssueToken,
  { clock, log }: LoginDeps,
  signal: AbortSignal,
): AsyncGenerator<Login> {
  const { identity } = request;
  const { provider } = identity;
  const login = { provider, kind: 'token', ...(provider === 'EKS' && { arn: identity.clusterARN }) } as const;
  let issued: IssuedToken | undefined;
  let failures = 0;
  for (;;) {
    let interval = MIN_INTERVAL;
    try {
      issued = await withDeadline(clock, ISSUE_DEADLINE, signal, (bounded) =>
        orAborted(issue(request, bounded), bounded),
      );
      failures = 0;
      const left = elapsed(clock.now(), issued.expiresAt);
      const isOverdue = left <= elapsed(issued.issuedAt ?? clock.now(), issued.expiresAt) * OVERDUE_SHARE;
      const problem = isOverdue
        ? "no newer token was issued; check the kubelet and clock of the operator's node"
        : undefined;
      interval = millis(Math.max(MIN_INTERVAL, Math.min(MAX_INTERVAL, left / 4)));
      yield { ...login, issued, problem };
    } catch (error) {
      signal.throwIfAborted();
      const problem = truncate(describeError(error).replaceAll(/\s+/g, ' '), 400);
      failures += 1;
      if (failures === 1) log.warn({ region: request.region, provider, problem }, 'failed to obtain a token');
      if (issued === undefined) yield { provider, kind: 'none', problem };
      else if (failures > TOLERATED_FAILURES) yield { ...login, issued, problem };
      interval = millis(Math.min(MAX_INTERVAL / 2, MIN_INTERVAL * failures));
    }
    await clock.sleep(interval, signal);
  }
}
