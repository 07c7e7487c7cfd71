/** Builds minimal resources with the statuses that notifications are derived from. */
import type { KubeObject } from '../../../src/api/object.ts';
import { instant, minutes, toRfc3339 } from '../../../src/domain/base/time.ts';
import { anObject } from '../objects.ts';

/** Returns the RFC 3339 time `count` minutes after a fixed instant. */
export const minute = (count: number): string => toRfc3339(instant(1_800_000_000_000 + minutes(count)));

const apiVersion = 'antipode.dev/v1alpha1';

export const aRegion = (verdict: string, since: number, zonesFailed = 0, name = 'eu-west'): KubeObject =>
  anObject('RegionHealth', name, {
    apiVersion,
    metadata: { uid: `uid-${name}` },
    status: { verdict, verdictSince: minute(since), zonesFailed, message: 'what was seen' },
  });

const HEALTHY = ['RecoveryPointVerified', 'CaptureSucceeded', 'Armed', 'FailoverStarted'];

/** @param reasons by condition type, the reason and the minute of the transition */
export function aScenario(
  reasons: Readonly<Record<string, readonly [string, number]>> = {},
  parts: { readonly notify?: readonly object[]; readonly lastExecution?: string } = {},
): KubeObject {
  const conditions = Object.entries(reasons).map(([type, [reason, at]]) => ({
    type,
    reason,
    status: HEALTHY.includes(reason) ? 'True' : 'False',
    message: `${reason} it is`,
    lastTransitionTime: minute(at),
  }));
  const { notify, lastExecution } = parts;
  return anObject('DRScenario', 'dr/shop', {
    metadata: { uid: 'uid-shop', creationTimestamp: minute(0) },
    spec: {
      objectives: { rpo: '5m', rto: '10m' },
      resources: { namespaces: ['shop'] },
      source: { region: 'eu-west' },
      recovery: { region: 'eu-north' },
      ...(notify && { notify }),
    },
    status: {
      conditions,
      ...(lastExecution !== undefined && {
        lastExecution: { name: lastExecution, kind: 'Failover', phase: 'Failed' },
      }),
    },
  });
}

export interface ExecutionParts {
  readonly kind?: string;
  readonly phase?: string;
  readonly started?: number;
  /** For each DNS record, the minute at which it was switched; undefined if it has not been. */
  readonly names?: readonly (number | undefined)[];
  readonly finished?: number | undefined;
  readonly name?: string;
}

export function anExecution(parts: ExecutionParts = {}): KubeObject {
  const { kind = 'Failover', phase = 'Running', started = 0, names = [], finished, name = 'go' } = parts;
  return anObject('DRExecution', `dr/${name}`, {
    apiVersion,
    metadata: { uid: `uid-${name}` },
    spec: { kind, scenario: 'shop' },
    status: {
      phase,
      startedAt: minute(started),
      message: 'how it went',
      ...(kind === 'Test' &&
        phase === 'Failed' && { conditions: [{ type: 'Complete', reason: 'StepsFailed' }] }),
      plan: { sourceRegion: 'eu-west', recoveryRegion: 'eu-north' },
      steps: names.map((at, index) => ({
        id: `dns/shop-${index}.example.com`,
        kind: 'DNS',
        phase: at === undefined ? 'Running' : 'Succeeded',
        ...(at !== undefined && { finishedAt: minute(at) }),
      })),
      ...(finished !== undefined && { finishedAt: minute(finished) }),
    },
  });
}
