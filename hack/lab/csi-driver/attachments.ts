/** The CSI handlers that attach a volume to one node at a time. */
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import type { Deps, Handlers } from './deps.ts';
import { CsiError } from './errors.ts';
import { volumeOf } from './volumes.ts';

const requestSchema = z.object({ volume_id: z.string(), node_id: z.string() });

export function attachmentHandlers(deps: Deps): Handlers {
  const { volumes } = deps.backend;
  return {
    ControllerPublishVolume: async (request) => {
      const { volume_id: id, node_id: node } = requestSchema.parse(request);
      return deps.withLock(id, async () => {
        const volume = volumeOf(deps, id);
        if (volume.attachedTo === node) return {};
        if (volume.attachedTo !== undefined)
          throw new CsiError('FAILED_PRECONDITION', `volume ${id} is attached to ${volume.attachedTo}`);
        const { attachMillis = 0, attachLimit = Infinity } = deps.faults();
        if (volumes.list().filter(({ attachedTo }) => attachedTo === node).length >= attachLimit)
          throw new CsiError('RESOURCE_EXHAUSTED', `${node} has reached its limit of ${attachLimit} volumes`);
        volumes.update({ ...volume, attachedTo: node });
        await pause(attachMillis);
        return {};
      });
    },
    ControllerUnpublishVolume: async (request) => {
      const { volume_id: id, node_id: node } = requestSchema.parse(request);
      return deps.withLock(id, async () => {
        const volume = volumes.get(id);
        // An empty node ID means all nodes.
        if (volume?.attachedTo === undefined || (node !== '' && node !== volume.attachedTo)) return {};
        await pause(deps.faults().detachMillis ?? 0);
        volumes.update({ ...volume, attachedTo: undefined });
        return {};
      });
    },
  };
}
