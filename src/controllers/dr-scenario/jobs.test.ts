import { expect, test, vi } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { NO_REPLICATOR_SERVICES } from '../../../test/support/replicators.ts';
import { servicesOf } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { createMetrics } from '../../reporting/metrics/metrics.ts';
import { createWorkQueue } from '../../system/kube/controller/work-queue.ts';
import { platformReads } from '../shared-controllers.ts';
import { createScenarioJobs } from './jobs.ts';

test('each job has its own queue, under the name that metrics and dashboards use', () => {
  const clock = manualClock();
  const unused = vi.fn<() => never>();
  const objective = partialCluster('objective', {});
  const deps = {
    objective,
    clusters: { objective, region: unused },
    ...servicesOf(unused),
    store: unused,
    storeAt: unused,
    agentStore: undefined,
    holderOf: unused,
    isGroupBusy: unused,
    outlines: new Map(),
    replicatorServices: NO_REPLICATOR_SERVICES,
    announcer: { announce: unused },
    platforms: platformReads(manualClock()),
    authority: { ask: unused, claims: unused },
    resolveHost: unused,
    events: { record: unused },
    transfers: { of: () => [] },
    scenarios: { add: unused },
    clock,
    log: silent,
  };
  const observer = createMetrics(clock).reconciles;
  const names: string[] = [];

  createScenarioJobs(deps, ({ name }, create) => {
    names.push(name);
    return create(createWorkQueue({ name, clock, random: () => 0, observer }));
  });

  expect(names.toSorted().join(' ')).toBe(
    'appearances captures deletions finds garbage gates guards inspections integrity locks lookouts looks moves names orders owners profiles replicators retained reviews standbys stores volumes',
  );
});
