/** The test case type for the inference rule tables, and the objects that several tables share. */
import type { KubeObject } from '../../../../src/api/object.ts';
import { anObject, aWorkload } from '../../objects.ts';

/** An object, and the one reference that a rule must find in it. */
export interface Row {
  readonly rule: string;
  readonly from: KubeObject;
  /** Other objects that exist. They need not include the target. */
  readonly otherObjects?: readonly KubeObject[];
  readonly to: string;
  readonly field: string;
  readonly optional?: boolean;
}

/** Returns a partial pod spec with these fields in its second container, at `CONTAINER`. */
export const container = (fields: object) => ({
  containers: [{ name: 'sidecar' }, { name: 'main', ...fields }],
});

/** Returns a partial pod spec with these fields in its second volume, at `VOLUME`. */
export const volume = (fields: object) => ({
  volumes: [
    { name: 'tmp', emptyDir: {} },
    { name: 'v', ...fields },
  ],
});

/** The path of the fields passed to `container`. */
export const CONTAINER = 'spec.template.spec.containers[1]';

/** The path of the fields passed to `volume`. */
export const VOLUME = 'spec.template.spec.volumes[1]';

/** A Deployment `shop/web` with this pod spec. */
export const web = (pod: Record<string, unknown>) => aWorkload('Deployment', 'shop/web', pod);

/** A NetworkPolicy for these pods. */
export const policy = (where: string, podSelector: object) =>
  anObject('NetworkPolicy', where, { spec: { podSelector } });

/** A Service `shop/db` with this spec. */
export const dbService = (fields: object) => anObject('Service', 'shop/db', { spec: fields });

/** A custom resource whose kind the cluster serves. */
export const promotion = (parts: Record<string, unknown> = {}) =>
  anObject('Promotion', 'shop/spring', { apiVersion: 'shop.example/v1', ...parts });
