/**
 * A cluster of which nothing can be changed: reads and dry-runs pass, anything
 * else is refused before it is sent. The command line sees clusters only this
 * way, so that no mistake in it can harm one. Commands that start an execution
 * may create that one kind of object, those that steer one may change it,
 * `open` may change a scenario, and `key` may write the Secret of the recovery key.
 */
import type { KubeObject } from '../api/object.ts';
import type { Cluster, ResourceType } from '../kube/cluster.ts';

/** Thrown when a command tries to write: always a mistake in the command. */
export class WriteRefusedError extends Error {
  override readonly name = 'WriteRefusedError';
  readonly code = 'WriteRefused';
  readonly retry = 'never';
}

/** What a command may write. Default of each: nothing. */
export interface Rights {
  readonly create?: (object: KubeObject) => boolean;
  /** The type of the objects that it may change. */
  readonly patch?: ResourceType;
}

export function harmless(cluster: Cluster, { create: mayCreate, patch: changeable }: Rights = {}): Cluster {
  const refuse = async (): Promise<never> => {
    throw new WriteRefusedError(`the command line never writes to ${cluster.name}`);
  };
  return {
    ...cluster,
    apply: (object, options, signal) =>
      options.dryRun === true ? cluster.apply(object, options, signal) : refuse(),
    create: (object, signal) => (mayCreate?.(object) === true ? cluster.create(object, signal) : refuse()),
    replace: refuse,
    mergePatch: (type, key, patch, signal) =>
      type === changeable ? cluster.mergePatch(type, key, patch, signal) : refuse(),
    remove: refuse,
  };
}
