/** Opens real buckets and directories. */
import { azureStore } from './azure.ts';
import { createFileSlots } from './file-slots.ts';
import { filesystemStore } from './filesystem.ts';
import { gcsStore } from './gcs.ts';
import { type S3Deps, s3Store } from './s3.ts';
import { type Store, StoreError } from './store.ts';
import type { OpenStore } from './stores.ts';
import { s3Issuer } from './system-sts.ts';

interface OpenerDeps extends Omit<S3Deps, 'secrets'> {
  /** The size of the libuv thread pool, which serves file operations and hostname lookups. */
  readonly threads: number;
}

export function storeOpener(deps: OpenerDeps): OpenStore {
  const slots = createFileSlots(deps.threads, deps.clock);
  const bySecret = new Map<string, Store[]>();
  return ({ filesystem, s3, azure, gcs }, secrets) => {
    if (s3 !== undefined) {
      const store = s3Store(s3, { ...deps, secrets });
      const siblings = bySecret.getOrInsert(`${s3.endpoint} ${s3.credentialsSecret}`, []);
      siblings.push(store);
      const issue = s3.credentialsSecret && s3Issuer(s3, store, siblings, { ...deps, secrets });
      return issue ? { ...store, issue } : store;
    }
    if (azure !== undefined) return azureStore(azure, { ...deps, secrets });
    if (gcs !== undefined) return gcsStore(gcs, { ...deps, secrets });
    if (filesystem !== undefined) return filesystemStore(filesystem.path, deps.random, slots);
    throw new StoreError('StoreMisconfigured', 'the store names neither a bucket nor a directory');
  };
}
