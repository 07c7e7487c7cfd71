/** Writes the Secrets that `install` manages: the bucket's, and the copies of the user's image pull Secrets. */
import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import type { PlannedRelease } from './plan.ts';

/** Marks a copy, which must never overwrite the Secret that the user renews. */
const COPY_ANNOTATION = 'antipode.dev/copied-from';

/** Creates the Secret, or replaces all of its data. @throws KubeError */
export async function writeSecret(secret: KubeObject, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const { metadata } = secret;
  const stored = await cluster.get(SECRETS, metadata, signal);
  if (stored === undefined) return void (await cluster.create(secret, signal));
  const removed = Object.fromEntries(Object.keys(fieldsAt(stored, 'data') ?? {}).map((key) => [key, null]));
  const data = { ...removed, ...fieldsAt(secret, 'data') };
  await cluster.mergePatch(SECRETS, metadata, { metadata, data }, signal);
}

/** Copies the release's image pull Secrets to another namespace that runs its image. @throws KubeError */
export async function sharePullSecrets(
  release: PlannedRelease,
  namespace: string,
  signal: AbortSignal,
): Promise<void> {
  const { cluster } = release.site;
  const names = arrayAt(release.values, 'imagePullSecrets').flatMap((one) => textAt(one, 'name') ?? []);
  for (const name of names) {
    const found = await Promise.all(
      [release.namespace, MOVER_NAMESPACE].map((from) =>
        cluster.get(SECRETS, { namespace: from, name }, signal),
      ),
    );
    const original =
      found.find((one) => one && one.metadata.annotations?.[COPY_ANNOTATION] === undefined) ??
      found.find(Boolean);
    const from = original?.metadata.namespace ?? namespace;
    if (original === undefined || from === namespace) continue;
    const { immutable: _, ...content } = original;
    const metadata = { namespace, name, annotations: { [COPY_ANNOTATION]: from } };
    await writeSecret({ ...content, metadata }, cluster, signal);
  }
}
