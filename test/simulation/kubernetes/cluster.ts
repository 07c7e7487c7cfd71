/** A whole cluster: an API server with its controllers, nodes and storage. */
import type { Disk, Files } from '../data/disk.ts';
import { ApiServer, type ApiServerOptions } from './api-server.ts';
import { runAttachments } from './controllers/attachments.ts';
import { runDeployments } from './controllers/deployments.ts';
import { runGarbageCollector } from './controllers/garbage-collector.ts';
import { runJobs } from './controllers/jobs.ts';
import { Manager } from './controllers/manager.ts';
import { runNamespaces } from './controllers/namespaces.ts';
import { runPodScheduler } from './controllers/pod-scheduler.ts';
import { runQuotaStatus } from './controllers/quota-status.ts';
import { runServices } from './controllers/services.ts';
import { runSnapshots } from './controllers/snapshots.ts';
import { runStatefulSets } from './controllers/stateful-sets.ts';
import { runStorageCapacity } from './controllers/storage-capacity.ts';
import { runVolumes } from './controllers/volumes.ts';
import { type Installation, initialObjects } from './initial-objects.ts';
import { Kubelet } from './node/kubelet.ts';
import { withSystemPrograms } from './node/system-programs.ts';
import { type Pod, timestamp } from './objects.ts';
import { type LineSink, type Program } from './program.ts';
import {
  type Allocation,
  diskOfClaim,
  type StorageSystem,
  type StorageType,
  type VolumeUser,
} from './storage-system.ts';

export interface ClusterOptions extends Omit<ApiServerOptions, 'hasSnapshots'>, Installation {
  /** The IP address of its load balancers. */
  readonly address: string;
  readonly program: Program;
  readonly storageType?: StorageType;
  readonly volumesPerNode?: number;
}

export class ModelCluster implements StorageSystem {
  readonly name: string;
  readonly address: string;
  readonly api: ApiServer;
  /** To share an NFS export between clusters, add the same Disk to each before its PersistentVolume is created. */
  readonly disks = new Map<string, Disk>();
  readonly snapshots = new Map<string, Files>();
  readonly allocations = new Map<string, Allocation>();
  readonly storageType: StorageType;
  readonly volumesPerNode: number;
  readonly #manager: Manager;
  readonly #kubelet: Kubelet;
  readonly #retryPods: () => void;
  readonly #retryClaims: () => void;
  readonly #powerListeners: (() => void)[] = [];
  #podCapacity = Infinity;
  #diskCapacity = Infinity;

  constructor(options: ClusterOptions) {
    const { name, address, scheduler, dice, program } = options;
    this.name = name;
    this.address = address;
    this.storageType = options.storageType ?? 'instant';
    this.volumesPerNode = options.volumesPerNode ?? Infinity;
    this.api = new ApiServer(options);
    const manager = new Manager(this.api, scheduler, dice.fork(`${name}/controllers`));
    this.#manager = manager;
    runGarbageCollector(manager);
    if (!options.hasAntipodeCrds)
      manager.control('CustomResourceDefinition', (crd) => this.api.establish(crd));
    runNamespaces(manager);
    runDeployments(manager);
    runStatefulSets(manager);
    runJobs(manager);
    runQuotaStatus(manager);
    runServices(manager, address);
    if (options.hasSnapshots) runSnapshots(manager, this);
    if (this.storageType === 'cloud') runAttachments(manager, this);
    if (this.storageType === 'local') runStorageCapacity(manager, this);
    this.#retryClaims = runVolumes(manager, this);
    this.#retryPods = runPodScheduler(manager, this);
    this.#kubelet = new Kubelet(manager, this, withSystemPrograms(this.api, program));
    for (const object of initialObjects(options, this, timestamp(this.api.now))) this.api.create(object);
  }

  get isDown(): boolean {
    return this.#manager.isDown;
  }

  /** Further Pods are unschedulable. Those in kube-system do not count. */
  get podCapacity(): number {
    return this.#podCapacity;
  }

  set podCapacity(count: number) {
    this.#podCapacity = count;
    this.#retryPods();
  }

  /** With this many disks, further PVCs stay Pending. */
  get diskCapacity(): number {
    return this.#diskCapacity;
  }

  set diskCapacity(count: number) {
    this.#diskCapacity = count;
    this.#retryClaims();
  }

  diskOf(namespace: string, claim: string): Disk | undefined {
    return diskOfClaim(this.api, this, namespace, claim);
  }

  /** The Pods in which a container other than an init container runs, whatever the API reports. */
  runningPods(): Pod[] {
    return this.#kubelet.runningPods();
  }

  /** @returns the Pod's standard input, if it is running */
  attach(namespace: string, name: string, output: LineSink): LineSink | undefined {
    const pod = this.api.get('Pod', namespace, name);
    return pod && this.#kubelet.attach(pod, output);
  }

  volumeUsers(): VolumeUser[] {
    return this.#kubelet.volumeUsers();
  }

  /** Called after each `stop` and `start`. */
  onPower(listener: () => void): void {
    this.#powerListeners.push(listener);
  }

  /** A power loss. The caller must keep requests away from `api` until `start`. */
  stop(): void {
    this.#manager.isDown = true;
    this.#kubelet.stop();
    this.api.dropWatches();
    for (const listener of this.#powerListeners) listener();
  }

  /** Containers run again if their restart policy allows it. The other Pods fail. */
  start(): void {
    if (!this.isDown) return;
    this.#manager.start();
    this.#kubelet.start();
    for (const listener of this.#powerListeners) listener();
  }
}
