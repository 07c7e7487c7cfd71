/** Sets access rules on the lab. */
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import type { S3StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';

/** Replaces `spec.access` of both regions. @param access null removes it */
export async function setAccess(lab: Lab, access: readonly Fields[] | null): Promise<void> {
  const patch = JSON.stringify({ spec: { access } });
  await lab.objective.kubectl([
    'patch',
    'rh',
    lab.source.name,
    lab.recovery.name,
    '--type=merge',
    '-p',
    patch,
  ]);
}

/** The operator's flag that lets every team use this bucket with its Secret. */
export function allowedStore({ endpoint, bucket, credentialsSecret }: S3StoreSpec): string {
  const entry = { scenariosIn: ['*'], location: `${endpoint}/${bucket}`, secrets: [credentialsSecret] };
  return `--allowed-stores=${JSON.stringify([entry])}`;
}
