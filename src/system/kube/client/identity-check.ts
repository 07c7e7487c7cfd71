/**
 * Holds back each request to a region until its API server has recently shown that it is the region's cluster. A
 * kubeconfig can be replaced and an address reassigned at any moment, so a health check would notice too late.
 */

import { definedFields, textAt } from '../../../api/fields.ts';
import { between, type Clock, seconds, type Tick } from '../../../domain/base/time.ts';
import { describeWrongCluster } from '../../../domain/executions/health/cluster-identity.ts';
import { orAborted } from '../../runtime/deadline.ts';
import { KubeError } from '../errors.ts';
import { type ApiRequest, type ApiResponse, getRequest } from './api-request.ts';
import { malformed } from './status-error.ts';
import { parseFields } from './wire.ts';

/** Only matters behind a proxy that changes its backend without breaking a connection or rejecting the credentials. */
const LIFETIME = seconds(2);

const IDENTITY_PATH = '/api/v1/namespaces/kube-system';

export type IdentityCheck = ReturnType<typeof createIdentityCheck>;

export interface IdentityCheckDeps {
  readonly cluster: string;
  readonly clock: Pick<Clock, 'tick'>;
  /** While it returns undefined, every cluster is accepted. */
  readonly knownUid: (() => string | undefined) | undefined;
  readonly call: (request: ApiRequest, signal: AbortSignal) => Promise<ApiResponse>;
}

export function createIdentityCheck({ cluster, clock, knownUid, call }: IdentityCheckDeps) {
  let last: { at: Tick; readonly uid: Promise<string> } | undefined;
  const read = async (request: ApiRequest, signal: AbortSignal): Promise<string> => {
    const response = await call(identityRequest(request), signal);
    const uid = response.kind === 'ok' ? textAt(parseFields(response.text), 'metadata', 'uid') : undefined;
    if (uid !== undefined) return uid;
    throw malformed({ cluster, ...request }, 'the server has no kube-system namespace to identify it by');
  };
  return {
    /** Discards the last answer, because the connections or the credentials have changed since. */
    forget: (): void => {
      last = undefined;
    },
    /** Resolves if `request` may be sent. @throws KubeError, also if the identity cannot be read */
    confirm: async (request: ApiRequest, signal: AbortSignal): Promise<void> => {
      if (request.isUnchecked === true || knownUid?.() === undefined) return;
      const shared = last !== undefined && between(last.at, clock.tick()) < LIFETIME ? last.uid : undefined;
      // The error of a shared read names another caller's object, or is its cancellation, so this caller reads again.
      let found = shared && (await orAborted(shared, signal).catch(() => signal.throwIfAborted()));
      if (!found) {
        const own = { at: clock.tick(), uid: read(request, signal) };
        last = own;
        found = await own.uid;
        own.at = clock.tick();
      }
      if (found === knownUid()) return;
      throw new KubeError('Unreachable', describeWrongCluster(cluster, found), {
        cluster,
        otherCluster: found,
      });
    },
  };
}

/** It fails as `request` would have, and takes no connection from the calls that are waiting for it. */
function identityRequest(request: ApiRequest): ApiRequest {
  const { verb, kind, name, attempts, deadline, retriesServerError } = request;
  const like = { verb, kind, attempts, ...definedFields({ name, deadline, retriesServerError }) };
  return { ...getRequest(IDENTITY_PATH, like), isUrgent: true, isUnchecked: true };
}
