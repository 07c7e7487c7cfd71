/** Asks the API server what our own account may do, without trying it. */
import { at } from '../api/fields.ts';
import type { ResourceType } from './cluster.ts';
import type { Transport } from './transport.ts';
import { parseFields } from './wire.ts';

/** In all namespaces. @throws KubeError */
export async function may(
  transport: Transport,
  verb: string,
  { group, resource }: ResourceType,
  signal: AbortSignal,
): Promise<boolean> {
  const apiVersion = 'authorization.k8s.io/v1';
  const review = {
    apiVersion,
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: { verb, group, resource } },
  };
  const answer = await transport.call(
    {
      verb: 'create',
      method: 'POST',
      path: `/apis/${apiVersion}/selfsubjectaccessreviews`,
      kind: review.kind,
      body: { contentType: 'application/json', text: JSON.stringify(review) },
      repeat: 'once',
    },
    signal,
  );
  return answer.kind === 'ok' && at(parseFields(answer.text), 'status', 'allowed') === true;
}
