/**
 * Names the namespaces of a DR test, and provides the identity that labels its objects so that they are never
 * mistaken for the scenario's. Pure.
 */
import { boundedName, LABEL_LIMIT } from '../../../api/ownership.ts';
import { type DrTest, fullDrTestNamespace } from '../../records/scenario/test-namespace.ts';
import type { Mapping } from './names.ts';

const ID_LENGTH = 8;

export const drTestId = (uid: string): string => uid.slice(0, ID_LENGTH);

/** Returns a deterministic name such as `drill-0a1b2c3d-shop`. */
export const drTestNamespace = (id: string, namespace: string): string =>
  boundedName(fullDrTestNamespace(id, namespace), LABEL_LIMIT);

/** Maps source namespaces to those of the DR test. */
export const namespacesOf = ({ id, namespaces }: Pick<DrTest, 'id' | 'namespaces'>): Mapping =>
  new Map(namespaces.map((namespace) => [namespace, drTestNamespace(id, namespace)]));

/** Takes the place of the scenario's identity in the ownership labels of restored objects. */
export const drTestIdentity = (id: string) => ({ namespace: 'drill', name: id, uid: id });
