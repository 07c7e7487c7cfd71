/**
 * Finds the fields through which an object has effects outside its namespace or cluster: external addresses, DNS
 * records and cluster-wide defaults. Standby and DR test copies must not have them. Pure.
 */

import { at, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Pointer } from '../base/json-pointer.ts';
import { compareText } from '../base/sorting.ts';
import { EXTERNAL_DNS_PREFIXES } from './routed-hostnames.ts';

/** The required value of a field. Without `value`, the field must be absent. */
export interface Setting {
  readonly path: Pointer;
  readonly value?: unknown;
}

/** The annotations that make a class the default of its cluster. */
export const DEFAULT_ANNOTATIONS: readonly string[] = [
  'groupsnapshot.storage.kubernetes.io/is-default-class',
  'ingressclass.kubernetes.io/is-default-class',
  'snapshot.storage.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
  'storageclass.kubernetes.io/is-default-class',
];

/** Service fields that the API allows only on externally reachable Services. */
const BALANCER_FIELDS: readonly string[] = [
  'allocateLoadBalancerNodePorts',
  'externalTrafficPolicy',
  'healthCheckNodePort',
  'loadBalancerClass',
  'loadBalancerIP',
  'loadBalancerSourceRanges',
];

/** Returns the changes that make a Service reachable only from inside its cluster. */
export function withoutExternalAddress(object: KubeObject): readonly Setting[] {
  const type = textAt(object, 'spec', 'type');
  const removed = (name: string): readonly Setting[] =>
    at(object, 'spec', name) === undefined ? [] : [{ path: ['spec', name] }];
  const externalIPs = removed('externalIPs');
  if (type === 'LoadBalancer')
    return [
      { path: ['spec', 'type'], value: 'ClusterIP' },
      ...externalIPs,
      ...BALANCER_FIELDS.flatMap(removed),
    ];
  return type === 'NodePort' ? externalIPs : [...externalIPs, ...removed('externalTrafficPolicy')];
}

export function sideEffectAnnotations({ metadata }: KubeObject): readonly Setting[] {
  return Object.keys(metadata.annotations ?? {})
    .filter(
      (name) =>
        DEFAULT_ANNOTATIONS.includes(name) || EXTERNAL_DNS_PREFIXES.some((one) => name.startsWith(one)),
    )
    .toSorted(compareText)
    .map((name) => ({ path: ['metadata', 'annotations', name] }));
}
