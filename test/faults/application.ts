/**
 * Creates and removes the application and the DRScenario of one sequence. The application is a database with a PVC,
 * a ConfigMap and a LoadBalancer Service.
 */
import { aClaim } from '../../hack/harness/csi-claims.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { aDatabase } from '../e2e/moves/database.ts';
import { removeFromRegions } from '../e2e/moves/support.ts';
import { aNamespace, apply, aScenario, deleteRecoveryPoints } from '../e2e/support/antipode.ts';
import { dataFaultsOf, interventionsOf } from './sequence.ts';
import type { Sequence } from './sequence-types.ts';
import type { Site } from './site.ts';
import { DISK_SIZE } from './volume.ts';

/** The namespace of the scenarios in the objective cluster. */
export const NAMESPACE = 'dr';

/** Names the scenario, the application's namespace, its DNS record and its folder in the bucket. */
export const nameOf = ({ seed }: Sequence): string => `seed-${seed}`;
export const hostnameOf = ({ lab }: Site, name: string): string => `${name}.${lab.dns.zone}`;

export async function deployApplication({ lab }: Site, sequence: Sequence): Promise<void> {
  const namespace = nameOf(sequence);
  await apply(lab.source, [
    aNamespace(namespace),
    aClaim({ namespace, name: 'db' }, { blockSize: sequence.volumes === 'Blocks' ? DISK_SIZE : undefined }),
    aDatabase(namespace),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name: 'settings' } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace, name: 'db' },
      spec: { type: 'LoadBalancer', selector: { app: 'db' }, ports: [{ port: 5432 }] },
    },
  ]);
}

export async function protectApplication(site: Site, sequence: Sequence): Promise<void> {
  const { lab, store, webhook } = site;
  const name = nameOf(sequence);
  const target = { service: { namespace: name, name: 'db' } };
  const strategy = sequence.volumes === 'Blocks' ? 'Mover' : sequence.volumes;
  // The mover starts several processes for each copy.
  const [rpo, stepTimeout] = strategy === 'Mover' ? ['45s', '60s'] : ['20s', '25s'];
  const [harm] = dataFaultsOf(sequence);
  const mover = {
    ...((harm === 'pack damaged' || harm === 'prefill altered') && { checkPeriod: '20s' }),
    ...(harm === 'prune delayed' && { pruneInterval: '10s' }),
  };
  const spec = {
    objectives: { rpo, rto: '10m' },
    replication: {
      store: { s3: { ...store.spec, prefix: name } },
      volumes: { strategy, mover },
      keep: 3,
      ...(interventionsOf(sequence).some(
        (action) => action === 'promote replica' || action === 'restore etcd',
      ) && { replicators: [{ name, webhook: { url: site.replicator.url } }] }),
    },
    failover: { mode: sequence.mode, maxDataLoss: '1h', stepTimeout },
    dns: {
      records: [{ hostname: hostnameOf(site, name), source: target, recovery: target }],
      authoritativeServers: [lab.dns.server],
    },
    notify: [{ name: 'on-call', webhook: { url: webhook.url } }],
  };
  await apply(lab.objective, [
    aNamespace(NAMESPACE),
    aScenario(lab, { namespace: NAMESPACE, name, namespaces: [name], spec }),
  ]);
}

/** All clusters and the operator must be running. */
export async function removeApplication({ lab, regions }: Site, name: string): Promise<void> {
  await lab.objective.kubectl(['-n', NAMESPACE, 'delete', 'drx,drs', '--all', '--timeout=120s']);
  // The operator may update a point between the read and the write.
  await waitFor({ what: 'the recovery points to be deleted', seconds: 60 }, () =>
    deleteRecoveryPoints(lab.objective).then(() => true),
  );
  await removeFromRegions(lab, [name]);
  await Promise.all(
    regions.map((region) =>
      region.kubectl(['delete', 'volumesnapshots,volumesnapshotcontents,pvc', '-A', '--all', '--wait=false']),
    ),
  );
}
