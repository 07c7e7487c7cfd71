/** Begins and ends faults on the lab. */

import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { installCsiObjects } from '../../hack/harness/csi-objects.ts';
import { acceptCluster, installRegion, putKubeconfig, readClusterUidOf } from '../../hack/harness/install.ts';
import type { LabCluster } from '../../hack/lab/types.ts';
import { encryptedArchiveKey } from '../../src/replication/points/layout.ts';
import { setAccess } from '../e2e/support/access.ts';
import { isOperatorRunning } from './recorder.ts';
import { describeFault } from './sequence.ts';
import type { Fault } from './sequence-types.ts';
import { ACCESS, REGION_VALUES, type Site } from './site.ts';

interface ActiveFault {
  readonly fault: Fault;
  readonly region: LabCluster;
  readonly since: number;
  end(): Promise<unknown>;
}

export interface Faults {
  /** @param region the region that has the fault's role now. Faults without a role ignore it. */
  begin(fault: Fault, region: LabCluster): Promise<void>;
  end(fault: Fault): Promise<void>;
  endAll(): Promise<void>;
  active(): readonly ActiveFault[];
}

export function createFaults(site: Site): Faults {
  const active = new Map<string, ActiveFault>();
  /** The kubeconfigs and UIDs of regions that were rebuilt while the objective cluster was down. */
  const unregistered = new Map<string, { readonly kubeconfig: string; readonly uid: string }>();
  /** The rules that the regions get as soon as the objective cluster is up. */
  let access: typeof ACCESS | undefined;
  const has = (kind: Fault['kind']): boolean => active.has(kind);
  const register = async (): Promise<void> => {
    if (has('objective killed')) return;
    for (const [region, { kubeconfig, uid }] of unregistered) {
      await putKubeconfig(site.lab, region, kubeconfig);
      await acceptCluster(site.lab, region, uid);
    }
    unregistered.clear();
    if (access !== undefined) await setAccess(site.lab, access);
    access = undefined;
  };
  // Like a kubelet, this also restarts an operator that exited because it could not renew its lease.
  const restartOperator = async (): Promise<void> => {
    if (!has('objective killed') && !has('operator killed') && !isOperatorRunning(site))
      await site.antipode.killAndRestart();
  };

  const inject = async ({ kind }: Fault, region: LabCluster): Promise<ActiveFault['end']> => {
    switch (kind) {
      case 'lost':
        await region.kill();
        return () => region.start();
      case 'rebuilt':
        await region.kill();
        return async () => {
          const kubeconfig = await rebuild(site, region);
          unregistered.set(region.name, { kubeconfig, uid: await readClusterUidOf(region) });
          await register();
        };
      case 'partitioned':
        await region.link.cut();
        return () => region.link.heal();
      case 'unschedulable':
        await region.kubectl(['cordon', '-l', 'topology.kubernetes.io/zone']);
        return () => region.kubectl(['uncordon', '-l', 'topology.kubernetes.io/zone']);
      case 'store full':
      case 'store gone':
        site.store.proxy.faults.add(kind);
        return async () => site.store.proxy.faults.delete(kind);
      case 'access withdrawn':
        access = [];
        await register();
        return () => {
          access = ACCESS;
          return register();
        };
      case 'leader frozen':
        return site.antipode.depose();
      case 'operator killed':
        await site.antipode.operator().kill();
        return restartOperator;
      case 'objective killed':
        await site.lab.objective.kill();
        return async () => {
          await site.lab.objective.start();
          await register();
          await restartOperator();
        };
    }
  };
  const end = async (fault: Fault): Promise<void> => {
    const ending = active.get(describeFault(fault));
    active.delete(describeFault(fault));
    await ending?.end();
  };
  return {
    begin: async (fault, region) => {
      const since = Date.now();
      active.set(describeFault(fault), { fault, region, since, end: await inject(fault, region) });
    },
    end,
    endAll: async () => {
      for (const { fault } of active.values()) await end(fault);
    },
    active: () => [...active.values()],
  };
}

/** Starts a killed region as a new, empty cluster with CSI storage and the chart. @returns its new kubeconfig */
async function rebuild({ lab, csi }: Site, region: LabCluster): Promise<string> {
  const part = region === lab.source ? 'source' : 'recovery';
  await csi[part].kill();
  await rm(join(region.directory, 'etcd'), { recursive: true });
  await region.start();
  await installCsiObjects(region, false);
  await csi[part].start();
  return installRegion(region, part, REGION_VALUES);
}

/** Overwrites four bytes in the archive of a recovery point. */
export async function damagePoint({ store }: Site, prefix: string, point: string): Promise<void> {
  const archive = await open(join(store.directory, prefix, encryptedArchiveKey(point)), 'r+');
  await archive.write('XXXX', 100);
  await archive.close();
}
