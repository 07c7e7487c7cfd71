/**
 * Determines who created an object from its field managers, ignoring status. People and their deployment tools are
 * users, as opposed to controllers: two users may give one name to different things, whereas a controller always
 * derives the same objects from the same specs.
 */

import type { KubeObject } from '../../api/object.ts';
import { OWN_MANAGERS } from '../../api/ownership.ts';
import { owningCustomResource } from '../../domain/data/operators/operator-managed.ts';
import { fieldManagersOf, isUserManager } from '../../domain/graph/gitops/field-managers.ts';
import { type PointView } from '../../domain/objects/point-format/point.ts';
import { managedFieldsEntries } from './managed-fields.ts';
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

/**
 * Whether a custom resource of the point controls the object, and its operator has written more than metadata. Antipode
 * may still have labelled or stopped the object, or restored it before the operator started.
 */
export const isWrittenByOperator = (live: KubeObject, point: Pick<PointView<'objects'>, 'object'>): boolean =>
  owningCustomResource(live, point) !== undefined &&
  managedFieldsEntries(live).some(
    ({ manager, subresource, fieldsV1 }) =>
      subresource === undefined &&
      !NO_OPERATOR.test(manager) &&
      Object.keys(fieldsV1).some((field) => field !== 'f:metadata' && field !== 'f:status'),
  );

const NO_OPERATOR = new RegExp(`${OWN_MANAGERS}|^kubectl`);

/** Whether the object has only a name, like the ServiceAccounts that platforms add to each namespace. */
export function isBare(object: KubeObject): boolean {
  if (fieldManagersOf(object).length > 0) return false;
  const { metadata, ...body } = normalize(object);
  return (
    Object.keys(body).length === 2 && Object.keys(metadata).every((field) => /^name(space)?$/.test(field))
  );
}
