/** Wires up the init container that saves the points of an earlier release. */
import { ensureRecoveryKey, installedKeyring } from '../../controllers/recovery-key.ts';
import { seconds } from '../../domain/base/time.ts';
import { leaseNameOf } from '../../domain/records/scenario/shards.ts';
import { createMetrics } from '../../reporting/metrics/metrics.ts';
import { createCluster } from '../../system/kube/client/cluster-client.ts';
import type { Connection } from '../../system/kube/client/kubeconfig.ts';
import { leaseLock } from '../../system/kube/controller/lease-lock.ts';
import { secretReader } from '../../system/kube/secrets.ts';
import { describeError } from '../../system/runtime/log.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import { StoreError } from '../../system/store/store.ts';
import { createStores } from '../../system/store/stores.ts';
import type { Ambient } from '../operator.ts';
import type { Options } from '../options.ts';
import { type Migration, migrate } from './migrate.ts';

/** @returns the exit code */
export async function runMigration(
  { namespace, identity, sharding, lease, stores: installed, migrateFrom: labelSelector = '' }: Options,
  connection: Connection,
  { outside: { openPool, openStore }, clock, random, log }: Ambient,
  signal: AbortSignal,
): Promise<number> {
  const observer = createMetrics(clock).client;
  const objective = createCluster(connection, { name: 'objective', clock, random, log, observer, openPool });
  const keyring = installedKeyring(objective, namespace, clock);
  const recoveryKey: Migration['recoveryKey'] = (store) =>
    pollUntil({ clock, interval: seconds(1) }, signal, async () => {
      const obstacle = await ensureRecoveryKey({ objective, namespace, keyring }, [store], signal);
      if (obstacle !== undefined) throw new StoreError('StoreMisconfigured', obstacle);
      return (await keyring(signal))?.keys[0];
    });
  const stores = createStores(installed, { secrets: secretReader(objective, namespace), keyring, openStore });
  const lock = leaseLock(objective, { namespace, name: leaseNameOf(sharding.own) });
  const pod = { namespace, identity, labelSelector, lock, leaseDuration: lease.leaseDuration };
  try {
    await migrate({ ...pod, installed, stores, recoveryKey, objective, clock, log }, signal);
    return 0;
  } catch (error) {
    log.error({}, `the upgrade waits, and the old Pod keeps its recovery points: ${describeError(error)}`);
    return 1;
  } finally {
    await objective.close();
  }
}
