/**
 * Recognises ServiceAccount token Secrets. Each cluster's token controller populates them, and deletes any whose
 * ServiceAccount does not exist.
 */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';

export const ACCOUNT_ANNOTATION = 'kubernetes.io/service-account.name';
export const TOKEN_TYPE = 'kubernetes.io/service-account-token';

export const isAccountToken = (object: KubeObject): boolean =>
  kindOf(object) === 'Secret' && at(object, 'type') === TOKEN_TYPE;

/** Returns the ServiceAccount name (in the Secret's namespace), or undefined if this is not a token Secret. */
export function tokenServiceAccountOf(object: KubeObject): string | undefined {
  return isAccountToken(object) ? object.metadata.annotations?.[ACCOUNT_ANNOTATION] : undefined;
}

/** The random suffix that the token controller appends to the name. */
const GENERATED_SUFFIX = /^[a-z0-9]{5}$/;

/**
 * Whether the token controller, rather than a user, created a token Secret. Before Kubernetes 1.24 it created one
 * for every ServiceAccount. Such a Secret is named after the ServiceAccount, which lists it in `secrets`.
 * @param account undefined if the ServiceAccount is unknown, in which case only the name is checked
 */
export function isGeneratedToken(secret: KubeObject, account: KubeObject | undefined): boolean {
  const { name } = secret.metadata;
  const prefix = `${tokenServiceAccountOf(secret) ?? ''}-token-`;
  if (!name.startsWith(prefix) || !GENERATED_SUFFIX.test(name.slice(prefix.length))) return false;
  return (
    account === undefined || arrayAt(account, 'secrets').some((listed) => textAt(listed, 'name') === name)
  );
}
