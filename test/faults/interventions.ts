/** Performs what an administrator does without the operator. */
import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runCli } from '../../hack/harness/mover.ts';
import type { LabCluster } from '../../hack/lab/types.ts';
import { laptop } from '../e2e/emergency/support.ts';
import { NAMESPACE } from './application.ts';
import type { Forgotten } from './history.ts';
import type { Recorder } from './recorder.ts';
import type { Intervention } from './sequence-types.ts';
import type { Site } from './site.ts';

interface Target {
  readonly site: Site;
  readonly name: string;
  readonly recorder: Recorder;
  readonly active: LabCluster;
  readonly standby: LabCluster;
}

/** @returns where the application runs, if the objective cluster no longer knows it */
export async function intervene(action: Intervention, target: Target): Promise<Forgotten | undefined> {
  const {
    site: { lab, store, replicator },
    name,
    active,
    standby,
  } = target;
  const [etcd, backup] = [join(lab.objective.directory, 'etcd'), join(lab.directory, `etcd-${name}`)];
  switch (action) {
    case 'back up etcd':
      await cp(etcd, backup, { recursive: true });
      return undefined;
    case 'restore etcd':
      await rm(etcd, { recursive: true });
      await rename(backup, etcd);
      return runningIn(active, target);
    case 'recover':
      await laptop(lab, { ...store.s3, endpoint: store.proxy.endpoint }).succeed(
        'recover',
        `${NAMESPACE}/${name}`,
        '--yes',
        `--store=s3://${store.spec.bucket}/${name}`,
        `--endpoint=${store.proxy.endpoint}`,
        `--key=${store.keyFile}`,
        `--kubeconfig=${standby.kubeconfig}`,
      );
      return runningIn(standby, target);
    case 'rotate key':
      await runCli(lab, 'key', 'rotate', `${store.keyFile}.new`);
      await rename(`${store.keyFile}.new`, store.keyFile);
      return undefined;
    case 'promote replica':
      replicator.system(name).roles[standby.name] = 'Primary';
      replicator.system(name).newestPrimary = standby.name;
      return undefined;
  }
}

async function runningIn({ name: region }: LabCluster, { recorder }: Target): Promise<Forgotten> {
  const { at, regions } = await recorder.sample();
  const data = regions[region]?.data;
  if (data === undefined) throw new Error(`the application does not run in ${region}`);
  return { at, region, data };
}
