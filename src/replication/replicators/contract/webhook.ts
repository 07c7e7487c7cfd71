/** Sends the requests of the replicator contract to a webhook, signed and restricted as notifications are. */
import type { WebhookSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { formatDuration, laterBy, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { isReceiverUrlAllowed } from '../../../domain/records/access/receivers.ts';
import { KEY_FORMAT, signingKeyIn } from '../../../reporting/notify/receiver-secrets.ts';
import { webhookHeaders } from '../../../reporting/notify/sign.ts';
import { explainFailure } from '../../../system/probes/failure.ts';
import { DeadlineExceededError, withinDeadline } from '../../../system/runtime/deadline.ts';
import { readLimited } from '../../../system/runtime/read-limited.ts';
import type { ReplicatorDeps, Subject } from '../replicator.ts';
import type { Reply, Transport } from './replicator.ts';

/** Short, because the other steps of an execution wait for the call. Longer work answers Working. */
const TIMEOUT = seconds(5);
const MAX_RESPONSE_BYTES = 16 * 1024;

const error = (message: string): Reply => ({ kind: 'error', message });

export function webhookTransport(
  { url, secretName }: WebhookSpec,
  { scenario }: Subject,
  { clock, replicatorServices: { signingKey, allowedUrls, network } }: ReplicatorDeps,
): Transport {
  return {
    interval: seconds(5),
    send: async (call, signal) => {
      if (!isReceiverUrlAllowed(url, allowedUrls(scenario.namespace)) || !URL.canParse(url))
        return error(
          'its URL is not allowed: correct it, or have it added to the chart value access.receivers',
        );
      const secret =
        secretName === undefined ? undefined : await signingKey(scenario.namespace, secretName, signal);
      if (secret?.kind === 'unreadable') return error(secret.message);
      const askedAt = clock.now();
      const body = JSON.stringify({ ...call, deadline: toRfc3339(laterBy(askedAt, TIMEOUT)) });
      const signed = webhookHeaders(secret && signingKeyIn(secret.values), call.id, body, askedAt);
      if (signed === undefined) return error(`Secret ${secretName} has no signing key: ${KEY_FORMAT}`);
      const headers = { 'user-agent': 'antipode', 'content-type': 'application/json', ...signed };
      try {
        return await withinDeadline(clock, TIMEOUT, signal, (bounded) =>
          network.request(
            { url: new URL(url), method: 'POST', headers, body },
            bounded,
            async (response): Promise<Reply> => {
              if (response.statusCode >= 300)
                return error(`the webhook responded with status ${response.statusCode}`);
              const { bytes, isTruncated } = await readLimited(response.body, MAX_RESPONSE_BYTES);
              return isTruncated
                ? error('the response of the webhook is larger than 16 KiB')
                : { kind: 'answered', body: bytes.toString(), askedAt };
            },
          ),
        );
      } catch (cause) {
        signal.throwIfAborted();
        return error(
          cause instanceof DeadlineExceededError
            ? `the webhook did not respond within ${formatDuration(TIMEOUT)}`
            : `the webhook cannot be reached: ${explainFailure(cause).message}`,
        );
      }
    },
  };
}
