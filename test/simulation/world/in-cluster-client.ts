/** A client inside a planned move's target. It reaches the application through its Service, before DNS is switched. */
import type { Disk } from '../data/disk.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, claimsOf, runningWorkloads } from './applications.ts';
import { type Execution, executions, hasEnded } from './resources.ts';
import type { World } from './world.ts';

const RECEIPTS = 'receipts';
const REQUEST_MILLIS = 100;

export interface AcknowledgedWrite {
  readonly receipt: string;
  readonly move: Execution;
  readonly application: Application;
  readonly region: ModelCluster;
  readonly claim: string;
  readonly at: number;
}

export const hasReceipt = ({ files }: Disk, { receipt }: AcknowledgedWrite): boolean =>
  files.get(RECEIPTS)?.content.split(' ').includes(receipt) === true;

/** Writes once to each volume that the Pod `web` serves during a move. The clustered database accepts no such writes. */
export function runInClusterClient(world: World, onAcknowledged: (write: AcknowledgedWrite) => void): void {
  const sent = new Set<string>();
  const send = (region: ModelCluster, application: Application): void => {
    const move = executions(world).find(
      (one) =>
        !hasEnded(one) &&
        one.status?.plan?.move?.planned === true &&
        one.status.plan.move.to?.region === region.name &&
        one.status.plan.move.to.namespaces?.includes(application) === true,
    );
    if (move === undefined || region.isDown || !runningWorkloads(region, application).includes('web')) return;
    const mounted = new Set(
      region
        .runningPods()
        .flatMap(({ metadata, spec }) =>
          metadata.namespace === application
            ? (spec.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])
            : [],
        ),
    );
    for (const claim of claimsOf(region, application).values()) {
      const [disk, request] = [region.diskOf(application, claim), `${move.metadata.uid} ${claim}`];
      if (disk === undefined || !mounted.has(claim) || sent.has(request)) continue;
      const receipt = `receipt-${sent.add(request).size}`;
      const content = `${disk.files.get(RECEIPTS)?.content ?? ''} ${receipt}`;
      const files = new Map(disk.files).set(RECEIPTS, { content, bytes: 100, modifiedAt: world.now });
      world.truth.write(region, application, disk, files);
      world.timeline.note('status', `${region.name}: ${application}/${claim} acknowledges ${receipt}`);
      onAcknowledged({ receipt, move, application, region, claim, at: world.now });
    }
  };
  if (world.setup.database === 'cluster') return;
  for (const region of world.regions)
    region.api.onChange(({ object }) => {
      const application = applicationNamed(object.metadata.namespace);
      if (object.kind === 'Pod' && application !== undefined)
        world.scheduler.after(REQUEST_MILLIS, () => send(region, application));
    });
}
