/** Stands for the kubelets of all nodes. It keeps a worker for each scheduled Pod. */
import type { Manager } from '../controllers/manager.ts';
import { hasEnded, isTerminating, namespaceOf, type Pod } from '../objects.ts';
import { type LineSink, type Program } from '../program.ts';
import type { StorageSystem, VolumeUser } from '../storage-system.ts';
import { type Host, PodWorker } from './pod-worker.ts';

export class Kubelet {
  readonly #host: Host;
  /** By the Pod's UID. */
  readonly #workers = new Map<string, PodWorker>();
  /** Their Pods were removed from the API without waiting for the containers. */
  readonly #abandoned = new Set<PodWorker>();
  #addresses = 0;

  constructor(manager: Manager, storage: StorageSystem, program: Program) {
    const enqueue = manager.control('Pod', (pod) => this.#sync(pod));
    this.#host = { manager, storage, program, enqueue };
    manager.api.readLog = ({ metadata }, container) => this.#workers.get(metadata.uid)?.logOf(container);
    manager.on('Pod', ({ object: pod, isGone }) => {
      const worker = this.#workers.get(pod.metadata.uid);
      if (worker === undefined) return;
      worker.pod = pod;
      if (!isGone && pod.spec.nodeName !== undefined) return;
      this.#workers.delete(pod.metadata.uid);
      this.#abandoned.add(worker);
      manager.scheduler.after(worker.terminate() - manager.scheduler.now, () =>
        this.#abandoned.delete(worker),
      );
    });
    for (const kind of ['ConfigMap', 'Secret', 'PersistentVolumeClaim'])
      manager.on(kind, ({ object }) => {
        for (const { pod, obstacle } of this.#workers.values())
          if (obstacle !== undefined && namespaceOf(pod) === namespaceOf(object)) enqueue(pod);
      });
    manager.on('Node', ({ object }) => {
      for (const { pod, obstacle } of this.#workers.values())
        if (obstacle !== undefined && pod.spec.nodeName === object.metadata.name) enqueue(pod);
    });
  }

  attach({ metadata }: Pod, output: LineSink): LineSink | undefined {
    return this.#workers.get(metadata.uid)?.attach(output);
  }

  volumeUsers(): VolumeUser[] {
    return [...this.#workers.values(), ...this.#abandoned].filter(({ pod }) => !hasEnded(pod));
  }

  runningPods(): Pod[] {
    return [...this.#workers.values(), ...this.#abandoned]
      .filter(({ isRunning }) => isRunning)
      .map(({ pod }) => pod);
  }

  stop(): void {
    for (const worker of [...this.#workers.values(), ...this.#abandoned]) worker.losePower();
  }

  start(): void {
    for (const worker of this.#workers.values()) worker.regainPower();
  }

  #sync(pod: Pod): void {
    if (pod.spec.nodeName === undefined) return;
    const known = this.#workers.get(pod.metadata.uid);
    if (hasEnded(pod)) {
      known?.terminate();
      if (isTerminating(pod)) this.#host.manager.api.remove(pod, { gracePeriodSeconds: 0 });
      return;
    }
    const worker = known ?? new PodWorker(this.#host, pod, this.#nextAddress());
    this.#workers.set(pod.metadata.uid, worker);
    worker.sync();
  }

  #nextAddress(): string {
    const index = this.#addresses++;
    return `10.244.${Math.floor(index / 250) % 256}.${(index % 250) + 2}`;
  }
}
