/**
 * Recognises the objects that the controllers of EKS, GKE and OpenShift generate. They refer to the load balancers,
 * certificate authority or registry of one cluster, and the recovery cluster generates its own.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import { controllerOf, type KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';

/** OpenShift serves RBAC objects and the tags of ImageStreams a second time under these kinds. */
const VIEW_KINDS: ReadonlySet<string> = new Set([
  'ClusterRole.authorization.openshift.io',
  'ClusterRoleBinding.authorization.openshift.io',
  'Role.authorization.openshift.io',
  'RoleBinding.authorization.openshift.io',
  'ImageStreamTag.image.openshift.io',
  'ImageTag.image.openshift.io',
]);

/** Whether a kind only shows objects that are stored under another kind. Writing or deleting one changes the other. */
export const isViewKind = (kind: string): boolean => VIEW_KINDS.has(kind);

/** The labels that the AWS Load Balancer Controller and EKS Auto Mode set instead of an owner reference. */
const STACK_LABEL = /^(ingress|service|gateway)\.(k8s\.aws|eks\.amazonaws\.com)(\.\w+)?\/stack(-name)?$/;

export function isGeneratedByPlatform(object: KubeObject): boolean {
  const { labels = {} } = object.metadata;
  switch (kindOf(object)) {
    case 'TargetGroupBinding.elbv2.k8s.aws':
    case 'TargetGroupBinding.eks.amazonaws.com':
      return Object.keys(labels).some((label) => STACK_LABEL.test(label));
    case 'PolicyEndpoint.networking.k8s.aws':
    case 'ServiceNetworkEndpointGroup.networking.gke.io':
      return true;
    case 'Route.route.openshift.io':
      return controllerOf(object)?.kind === 'Ingress';
    case 'ReplicationController':
      return controllerOf(object)?.kind === 'DeploymentConfig';
    case 'ClusterServiceVersion.operators.coreos.com':
      return labels['olm.copiedFrom'] !== undefined;
    default:
      return false;
  }
}

/** @param find looks up another object of the source by its key */
export function isOwnedByPlatform(
  object: KubeObject,
  find: (key: string) => KubeObject | undefined,
): boolean {
  const kind = kindOf(object);
  switch (kind) {
    // A copy has no status, so it would run again and push an image of old source code.
    case 'Build.build.openshift.io':
      return true;
    case 'Secret':
      return isInternalPullSecret(object) || isServingCertificate(object, find);
    case 'RoleBinding.rbac.authorization.k8s.io':
      return isProjectBinding(object);
    default:
      return isViewKind(kind);
  }
}

/** The first annotation is set since OpenShift 4.16, the second before. */
const isInternalPullSecret = (secret: KubeObject): boolean =>
  secret['type'] === 'kubernetes.io/dockercfg' &&
  ['openshift.io/internal-registry-auth-token.service-account', 'openshift.io/token-secret.name'].some(
    (name) => secret.metadata.annotations?.[name] !== undefined,
  );

/** The Service must request this very Secret, because nothing would recreate a copy under another name. */
function isServingCertificate(secret: KubeObject, find: (key: string) => KubeObject | undefined): boolean {
  const annotation = (object: KubeObject | undefined, name: string): string | undefined =>
    object?.metadata.annotations?.[`service.beta.openshift.io/${name}`] ??
    object?.metadata.annotations?.[`service.alpha.openshift.io/${name}`];
  const { namespace, name } = secret.metadata;
  const service = annotation(secret, 'originating-service-name');
  return (
    service !== undefined &&
    annotation(find(`Service/${namespace}/${service}`), 'serving-cert-secret-name') === name
  );
}

/** OpenShift creates these in every namespace. One whose subjects a user has changed is copied. */
function isProjectBinding(binding: KubeObject): boolean {
  const { namespace, name } = binding.metadata;
  const expected = new Map([
    ['system:image-pullers', `system:serviceaccounts:${namespace}`],
    ['system:image-builders', 'builder'],
    ['system:deployers', 'deployer'],
  ]).get(name);
  const [subject, ...others] = arrayAt(binding, 'subjects');
  return expected !== undefined && others.length === 0 && textAt(subject, 'name') === expected;
}
