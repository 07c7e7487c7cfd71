/** Controller metrics: API requests, watches, queues, leadership and Events. */
import type { Registry } from 'prom-client';
import { toSeconds } from '../../domain/base/time.ts';
import type { ClientObserver, ReconcileObserver } from '../../system/kube/observers.ts';
import { instruments, REQUEST_BUCKETS, STEP_BUCKETS } from './instruments.ts';

export function machineryMetrics(registry: Registry) {
  const { gauge, counter } = instruments(registry);
  const leader = gauge('antipode_leader', '1 while this replica leads.');
  const expected = gauge('antipode_expected_leaders', 'One for the main operator and one for each shard.');
  const lostEvents = counter('antipode_events_failed_total', 'Kubernetes Events that could not be written.');
  const storeRequests = counter(
    'antipode_store_requests_total',
    "The operator's requests to a store, without retries and without those of mover Pods.",
    ['store', 'operation'],
  );
  return {
    storeRequest: (store: string, operation: string) => storeRequests.inc({ store, operation }),
    client: clientMetrics(registry),
    reconciles: queueMetrics(registry),
    leading: (isLeader: boolean) => leader.set(isLeader ? 1 : 0),
    expectLeaders: (count: number) => expected.set(count),
    eventFailed: () => lostEvents.inc(),
  };
}

function clientMetrics(registry: Registry): ClientObserver {
  const { counter, histogram } = instruments(registry);
  const requests = histogram(
    'antipode_client_request_duration_seconds',
    'Requests to Kubernetes API servers, retries included.',
    ['cluster', 'verb', 'code'],
    REQUEST_BUCKETS,
  );
  const restarts = counter('antipode_client_watch_restarts_total', 'Watch restarts, by reason.', [
    'cluster',
    'kind',
    'reason',
  ]);
  return {
    request: ({ cluster, verb, code, millis }) =>
      requests.observe({ cluster, verb, code }, toSeconds(millis)),
    watchRestart: (restart) => restarts.inc({ ...restart }),
  };
}

function queueMetrics(registry: Registry): ReconcileObserver {
  const { gauge, counter, histogram } = instruments(registry);
  const depth = gauge('antipode_queue_depth', 'Keys waiting to be reconciled.', ['queue']);
  const adds = counter('antipode_queue_adds_total', 'Keys added to the queue.', ['queue']);
  const retries = counter('antipode_queue_retries_total', 'Keys put back after a failure.', ['queue']);
  const waits = histogram(
    'antipode_queue_wait_seconds',
    'Time keys waited in the queue.',
    ['queue'],
    REQUEST_BUCKETS,
  );
  const reconciles = histogram(
    'antipode_reconcile_duration_seconds',
    'Time reconciles took.',
    ['queue', 'result'],
    STEP_BUCKETS,
  );
  return {
    depth: (queue, length) => depth.set({ queue }, length),
    added: (queue) => adds.inc({ queue }),
    retried: (queue) => retries.inc({ queue }),
    reconciled({ queue, result, waited, took }) {
      waits.observe({ queue }, toSeconds(waited));
      reconciles.observe({ queue, result }, toSeconds(took));
    },
  };
}
