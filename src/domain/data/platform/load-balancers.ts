/** Looks for signs that a cluster gives LoadBalancer Services an address. A provider outside it may leave none. Pure. */

import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { lists, type Platform, writes } from './controllers.ts';
import { isInstalled } from './needs.ts';

export const isLoadBalancer = (object: KubeObject | undefined): boolean =>
  object !== undefined && kindOf(object) === 'Service' && textAt(object, 'spec', 'type') === 'LoadBalancer';

export const hasAssignedAddress = ({ objects }: Platform): boolean =>
  [...objects.values()].some(
    (one) => isLoadBalancer(one) && arrayAt(one, 'status', 'loadBalancer', 'ingress').length > 0,
  );

/** Only a cloud runs a cluster without nodes. */
export const hasCloudProvider = (nodes: readonly KubeObject[]): boolean =>
  nodes.length === 0 || nodes.some((node) => /^(?!kind:)\w+:/.test(textAt(node, 'spec', 'providerID') ?? ''));

const writesAddresses = (rule: unknown): boolean =>
  lists(rule, 'resources', 'services/status') && writes(rule);

/** Such as MetalLB. Kubernetes creates the role of its own service controller even without a cloud. */
export const hasAddressController = ({ objects }: Platform): boolean =>
  [...objects.values()].some(
    (one) =>
      one.kind === 'ClusterRole' &&
      isInstalled(one) &&
      !one.metadata.name.startsWith('system:controller:') &&
      arrayAt(one, 'rules').some(writesAddresses),
  );
