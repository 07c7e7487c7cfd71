/** Every event that people can be told of; the table of docs/notifications.md is tested against this. */
import type { NotifyEvent } from '../../api/v1alpha1/dr-scenario-notify.ts';

interface EventFacts {
  /** Type of the CloudEvent. */
  readonly type: string;
  /** Label of the alert. */
  readonly severity: 'critical' | 'warning' | 'info';
  readonly when: string;
}

export const NOTIFY_EVENTS: Readonly<Record<NotifyEvent, EventFacts>> = {
  RegionFailing: {
    type: 'dev.antipode.region.failing.v1',
    severity: 'warning',
    when: 'A zone of a region is lost, and the region is not judged `Failed`, or not yet.',
  },
  RegionFailed: {
    type: 'dev.antipode.region.failed.v1',
    severity: 'critical',
    when: 'The verdict on a region is `Failed`.',
  },
  RegionRecovered: {
    type: 'dev.antipode.region.recovered.v1',
    severity: 'info',
    when: 'A region that was failing or failed is back, with all its zones.',
  },
  FailoverWaiting: {
    type: 'dev.antipode.failover.waiting.v1',
    severity: 'critical',
    when: 'The source is lost, and a person has to decide: the mode is `Manual`, the failover needs approval, or a safety rule holds it.',
  },
  FailoverStarted: {
    type: 'dev.antipode.failover.started.v1',
    severity: 'warning',
    when: 'A failover, switchover or failback has begun.',
  },
  NamesMoved: {
    type: 'dev.antipode.failover.names-moved.v1',
    severity: 'info',
    when: 'All names of a scenario lead to the region that takes over: users are served from there.',
  },
  FailoverEnded: {
    type: 'dev.antipode.failover.ended.v1',
    severity: 'warning',
    when: 'A failover, switchover or failback has succeeded, has failed, was given up or was refused.',
  },
  RPOMissed: {
    type: 'dev.antipode.rpo.missed.v1',
    severity: 'warning',
    when: 'The newest verified recovery point is older than the RPO, or there is none any more.',
  },
  ProofFailed: {
    type: 'dev.antipode.proof.failed.v1',
    severity: 'warning',
    when: 'A test of the recovery has failed.',
  },
};
