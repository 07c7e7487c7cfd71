/**
 * Determines who created an object from its field managers, ignoring status. People and their deployment tools are
 * users, as opposed to controllers: two users may give one name to different things, whereas a controller always
 * derives the same objects from the same specs.
 */
import type { KubeObject } from '../../api/object.ts';
import { fieldManagersOf, isUserManager } from '../../domain/gitops/field-managers.ts';
import { normalize } from './normalize.ts';

/** Represents the creator of an object that has only a name, for which Kubernetes records no manager. */
const UNKNOWN_MANAGER = '';

/**
 * Returns the controllers that created an object. The result is empty if any manager is a user, because most
 * controllers also write to objects that others created.
 */
export function controllersOf(object: KubeObject): readonly string[] {
  const managers = fieldManagersOf(object);
  if (managers.length === 0) return isBare(object) ? [UNKNOWN_MANAGER] : [];
  return managers.some(isUserManager) ? [] : managers;
}

/** Whether the object has only a name, like the ServiceAccounts that platforms add to each namespace. */
export function isBare(object: KubeObject): boolean {
  if (fieldManagersOf(object).length > 0) return false;
  const { metadata, ...body } = normalize(object);
  return (
    Object.keys(body).length === 2 && Object.keys(metadata).every((field) => /^name(space)?$/.test(field))
  );
}
