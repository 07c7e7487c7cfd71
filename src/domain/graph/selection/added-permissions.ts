/** Tells an add-on's roles with a reserved name from those that the cluster provides. Pure. */
import { type KubeObject, refOf } from '../../../api/object.ts';
import { creatorsOf, isUserManager } from '../gitops/field-managers.ts';
import { isSuppliedByCluster } from './cluster-supplied.ts';

const DISTRIBUTION_LABEL =
  /^(kubernetes\.io\/(bootstrapping|cluster-service)$|addonmanager\.kubernetes\.io\/|addon\.kops\.k8s\.io\/|eks\.amazonaws\.com\/component$|components\.gke\.io\/|kubernetes\.azure\.com\/managedby$|include\.release\.openshift\.io\/|apf\.kubernetes\.io\/)/;

export const hasDistributionLabel = ({ metadata: { labels, annotations } }: KubeObject): boolean =>
  Object.keys({ ...labels, ...annotations }).some((key) => DISTRIBUTION_LABEL.test(key));

/** Add-ons such as metrics adapters use the reserved prefix for their own ClusterRoles and bindings. */
export function isAddedPermission(object: KubeObject): boolean {
  if (!object.kind.startsWith('ClusterRole') || !object.metadata.name.startsWith('system:')) return false;
  const creators = creatorsOf(object);
  return creators.length > 0 && creators.every(isUserManager) && !hasDistributionLabel(object);
}

/** More exact than {@link isSuppliedByCluster}, which knows only the name. */
export const isSuppliedObject = (object: KubeObject): boolean =>
  isSuppliedByCluster(refOf(object)) && !isAddedPermission(object);
