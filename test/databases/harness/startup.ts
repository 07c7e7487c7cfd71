/** Starts restored members with the product's own code, as under a StatefulSet with the policy Parallel. */
import { waitFor } from '../../../hack/harness/wait.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { minutes } from '../../../src/domain/base/time.ts';
import { profilesOf } from '../../../src/domain/data/databases/profiles.ts';
import { memberCopies } from '../../../src/domain/data/startup/members.ts';
import { heldBy, isPlaceholder } from '../../../src/domain/data/startup/placeholder.ts';
import { finishStart, type Unfinished } from '../../../src/recovery/startup/after-start.ts';
import { type Preparation, prepareMembers } from '../../../src/recovery/startup/before-start.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { never } from '../../support/hooks/region.ts';
import { startupRegion } from '../../support/startup.ts';
import type { Captured } from './capture.ts';
import type { Container, ContainerSpec } from './container.ts';
import { clusterOf, type Site } from './site.ts';

/** @param specs of db-0, db-1 and so on. @param onWait called while the start is unfinished */
export async function startRestored(
  site: Site,
  specs: readonly ContainerSpec[],
  { volumes, copies }: Pick<Captured, 'volumes' | 'copies'>,
  onWait?: (unfinished: readonly Unfinished[], members: readonly Container[]) => Promise<void>,
): Promise<readonly Container[]> {
  const region = startupRegion(specs.length, specs[0]?.podFields);
  const containers: Container[] = [];
  const members = () => specs.flatMap(({ name }) => containers.find((one) => one.name === name) ?? []);
  const start = async (pod: KubeObject): Promise<string> => {
    const { name } = pod.metadata;
    const index = specs.findIndex((spec) => spec.name === (heldBy(pod)[0] ?? name));
    const { ready: _ready, ...spec } = specs[index] ?? { command: 'false' };
    const command = isPlaceholder(pod) ? 'exec sleep infinity' : spec.command;
    const container = await site.start({ ...spec, name, command, volumes: copies[index] });
    containers.push(container);
    return container.ip;
  };
  const warnings: string[] = [];
  const context: Preparation = {
    cluster: { ...region.cluster, exec: (...request) => clusterOf(containers).exec(...request) },
    profiles: profilesOf(undefined),
    copies: memberCopies(volumes),
    clock: systemClock,
    memory: new Map(),
    executionUid: 'failover',
    stepTimeout: minutes(5),
    hooks: [],
    isRestored: () => true,
    warn: (warning) => warnings.push(warning),
  };
  await waitFor({ what: 'the preparation', seconds: 60, every: 200 }, async () => {
    await region.settle(start);
    const waiting = await prepareMembers(region.set, context, never);
    if (waiting !== undefined) throw new Error(waiting.message);
    return true;
  });
  region.createMembers();
  await waitFor({ what: 'the start', seconds: 100, every: 1000 }, async () => {
    await region.settle(start);
    const unfinished = await finishStart(region.set, context, never);
    if (unfinished.length === 0) return true;
    await onWait?.(unfinished, members());
    throw new Error(JSON.stringify(unfinished));
  });
  if (warnings.length > 0) throw new Error(warnings.join('; '));
  return members();
}
