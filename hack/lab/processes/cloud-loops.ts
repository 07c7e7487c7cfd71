/** Lists the control loops of a region's simulated cloud provider. */
import { join } from 'node:path';
import type { ApiClient } from './api-client.ts';
import type { CloudLoop } from './cloud.ts';
import type { Launcher } from './component.ts';
import { loadBalancers } from './load-balancers.ts';
import { type AttachServer } from './pods/attach.ts';
import { kubeletFor } from './pods/kubelet.ts';
import { RUN_LABELS } from './pods/pod.ts';
import { volumeLoops } from './volumes.ts';

/** @param region the cluster's `index` and `directory`, as in `ClusterRequest` */
export function cloudLoops(
  launcher: Launcher,
  api: ApiClient,
  region: {
    readonly index: number;
    readonly directory: string;
    readonly apiPort: number;
    readonly attach: AttachServer;
  },
): readonly CloudLoop[] {
  const { index, directory, apiPort, attach } = region;
  const host = {
    api,
    apiPort,
    attach,
    launcher,
    directory: join(directory, 'pods'),
    logPath: cloudLog(directory),
  };
  return [
    loadBalancers(api, `127.${index}`),
    ...volumeLoops(api, join(directory, 'volumes')),
    ...RUN_LABELS.map((label) => kubeletFor(label, host)),
  ];
}

export function cloudLog(directory: string): string {
  return join(directory, 'logs', 'cloud.log');
}
