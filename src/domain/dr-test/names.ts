/**
 * Where a drill puts things: namespaces of its own, whose names tell whose they are, and
 * the identity that marks its objects, so that nothing takes them for those of the
 * scenario. Pure.
 */
import { bounded } from '../../api/ownership.ts';
import type { Mapping } from '../transforms/names.ts';
import { type Drill, wholeDrillNamespace } from './outside.ts';

const NAME_LIMIT = 63;
const ID_LENGTH = 8;

/** Of the execution with this uid. */
export const drillId = (uid: string): string => uid.slice(0, ID_LENGTH);

/** `drill-0a1b2c3d-shop`: the same name for the same drill and namespace, wherever it is asked for. */
export const drillNamespace = (id: string, namespace: string): string =>
  bounded(wholeDrillNamespace(id, namespace), NAME_LIMIT);

/** From the names that namespaces have in the source to those of the drill. */
export const namespacesOf = ({ id, namespaces }: Pick<Drill, 'id' | 'namespaces'>): Mapping =>
  new Map(namespaces.map((namespace) => [namespace, drillNamespace(id, namespace)]));

/** As a scenario is known by, in marks on its objects. */
export const drillIdentity = (id: string) => ({ namespace: 'drill', name: id, uid: id });
