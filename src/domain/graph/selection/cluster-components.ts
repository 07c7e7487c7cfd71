/**
 * Decides which objects belong to the cluster itself: those of Kubernetes and its distribution, and the plugins for
 * network, DNS, storage and cloud, also if a user installed them. They are set up for one cluster's nodes and would break
 * another, so no selection copies them. Pure.
 */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { FIELD_MANAGER, SOURCE_UID_ANNOTATION } from '../../../api/ownership.ts';
import { isCustom, kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { creatorsOf, fieldManagersOf, isUserManager } from '../gitops/field-managers.ts';
import { helmReleaseOf, INSTANCE_LABEL } from '../gitops/tracking.ts';
import { controllerKeyRule } from '../infer/controller-keys.ts';
import { affinityRule } from '../infer/pod-constraints.ts';
import { inferenceRules } from '../infer/rules.ts';
import { waveRule } from '../infer/waves.ts';
import { type Inclusion } from '../types.ts';
import { hasDistributionLabel, isAddedPermission, isSuppliedObject } from './added-permissions.ts';
import { isSystemNamespace } from './cluster-supplied.ts';
import { inclusions } from './supporting-objects.ts';

/** Whether the objects of a kind describe nodes, disks or addresses. Those that an application uses are its dependencies. */
export const isInfrastructureKind = (kind: string): boolean =>
  /^(Node|PersistentVolume|ComponentStatus)$|^(IPAddress|ServiceCIDR|ResourceSlice)\.\w+\.k8s\.io$/.test(
    kind,
  ) ||
  /\.(storage|storagemigration|node|certificates|internal\.apiserver)\.k8s\.io$|\.k3s\.cattle\.io$/.test(
    kind,
  );

const DISTRIBUTION_NAME =
  /^(system|kubeadm|eks|aks|gce|gke):|^(aws-auth$|bootstrap-token-)|\.(k8s\.aws|amazonaws\.com|gke\.io|openshift\.io)$/;
const DISTRIBUTION_MANAGER =
  /^(kubeadm|kubelet|kube-apiserver|kube-controller-manager|kube-addon-manager|eks|k3s|rke2|k0s|talos|cluster-version-operator)([-@]|$)|^deploy@/;

/** Kubernetes writes these for applications too. */
const GENERATED_KINDS = new Set(['Pod', 'ReplicaSet', 'Job', 'PersistentVolumeClaim']);

export const isWrittenByUser = (object: KubeObject): boolean => fieldManagersOf(object).some(isUserManager);

/** Whether no application's namespace holds the object. */
export const isClusterLevel = ({ metadata: { namespace } }: KubeObject): boolean =>
  namespace === undefined || isSystemNamespace(namespace);

function isOfDistribution(object: KubeObject): boolean {
  const { name, annotations, ownerReferences = [] } = object.metadata;
  const managers = creatorsOf(object).filter((manager) => manager !== FIELD_MANAGER);
  const urls = arrayAt(object, 'webhooks').map((webhook) => textAt(webhook, 'clientConfig', 'url') ?? '');
  return (
    isSuppliedObject(object) ||
    isInfrastructureKind(object.kind === 'CustomResourceDefinition' ? name : kindOf(object)) ||
    (DISTRIBUTION_NAME.test(name) && !isAddedPermission(object)) ||
    hasDistributionLabel(object) ||
    annotations?.['objectset.rio.cattle.io/owner-gvk']?.startsWith('k3s.cattle.io/') === true ||
    (managers.length > 0 &&
      !GENERATED_KINDS.has(object.kind) &&
      managers.every((manager) => DISTRIBUTION_MANAGER.test(manager)) &&
      annotations?.[SOURCE_UID_ANNOTATION] === undefined) ||
    ownerReferences.some(({ kind }) => kind === 'Node') ||
    urls.some((url) => /^https:\/\/(127\.0\.0\.1|localhost)[:/]/.test(url)) ||
    bindsControlPlane(object) ||
    (/\.openshift\.io\//.test(object.apiVersion) && (name === 'cluster' || !isWrittenByUser(object)))
  );
}

function bindsControlPlane(binding: KubeObject): boolean {
  const names = arrayAt(binding, 'subjects').map((subject) => textAt(subject, 'name') ?? '');
  return names.length > 0 && names.every((name) => /^(eks:|system:(kube-|node|bootstrap))/.test(name));
}

const PLUGIN_PATH = /\/cni(\/|$)|\/(plugins_registry|device-plugins)\/?$/;
/** These manage nodes, addresses or disks through APIs, which their Pods do not show. */
const PLUGIN_IMAGE =
  /(^|\/)(metallb[/-](controller|speaker)|karpenter\/controller|tigera\/operator|calico\/apiserver|rook\/ceph|local-path-provisioner)([:@]|$)/;
const PLUGIN_FLAG = /^--?(csi-address|cloud-provider)(=|$)/;

/** Whether a workload is the network, DNS, storage or cloud plugin of its cluster, or otherwise runs the cluster. */
export const isClusterPlugin = (workload: KubeObject): boolean =>
  isKnownPlugin(workload) || criticalSettingOf(workload) !== undefined;

/** Returns the setting that alone makes a workload count as a component, although an application may have it too. */
export const presumedComponentCause = (workload: KubeObject): string | undefined =>
  isKnownPlugin(workload) || isOfDistribution(workload) ? undefined : criticalSettingOf(workload);

function criticalSettingOf(workload: KubeObject): string | undefined {
  if (!isSystemNamespace(workload.metadata.namespace)) return undefined;
  const specs = podTemplatesOf(workload).map(({ spec }) => spec);
  if (specs.some((spec) => at(spec, 'hostNetwork') === true)) return 'hostNetwork';
  const mounts = specs
    .flatMap((spec) => arrayAt(spec, 'containers'))
    .flatMap((one) => arrayAt(one, 'volumeMounts'));
  if (mounts.some((mount) => textAt(mount, 'mountPropagation') === 'Bidirectional'))
    return 'a Bidirectional mount';
  const isCritical = specs.some((spec) => textAt(spec, 'priorityClassName')?.startsWith('system-') === true);
  return isCritical ? 'a system- PriorityClass' : undefined;
}

function isKnownPlugin(workload: KubeObject): boolean {
  return podTemplatesOf(workload).some(
    ({ spec, labels }) =>
      arrayAt(spec, 'volumes').some((volume) => PLUGIN_PATH.test(textAt(volume, 'hostPath', 'path') ?? '')) ||
      arrayAt(spec, 'containers').some((container) => PLUGIN_IMAGE.test(textAt(container, 'image') ?? '')) ||
      arrayAt(spec, 'containers')
        .flatMap((container) => [...arrayAt(container, 'command'), ...arrayAt(container, 'args')])
        .some((argument) => PLUGIN_FLAG.test(String(argument))) ||
      (isSystemNamespace(workload.metadata.namespace) &&
        /^(kube-dns|coredns)$/.test(labels['k8s-app'] ?? '')),
  );
}

const celMatch = (text: string, { source }: RegExp): string => `${text}.matches(${JSON.stringify(source)})`;

/** {@link isClusterPlugin} in CEL, for a Pod in a system namespace. Without `dyn`, the type check warns about other kinds. */
export const IS_CLUSTER_PLUGIN = [
  `dyn(object).spec.?volumes.orValue([]).exists(v, has(v.hostPath) && ${celMatch('v.hostPath.path', PLUGIN_PATH)})`,
  `dyn(object).spec.?containers.orValue([]).exists(c, ${celMatch('c.image', PLUGIN_IMAGE)} || [c.?command.orValue([]), c.?args.orValue([])].exists(l, l.exists(a, ${celMatch('a', PLUGIN_FLAG)})))`,
  'dyn(object).spec.?hostNetwork.orValue(false)',
  "dyn(object).spec.?containers.orValue([]).exists(c, c.?volumeMounts.orValue([]).exists(m, m.?mountPropagation.orValue('') == 'Bidirectional'))",
  "variables.labels[?'k8s-app'].orValue('') in ['kube-dns', 'coredns']",
  "dyn(object).spec.?priorityClassName.orValue('').matches('^system-')",
].join(' || ');

/** The part of {@link clusterComponents} that one object shows. */
export const isEvidentComponent = (object: KubeObject): boolean =>
  (isClusterLevel(object) && isOfDistribution(object)) || isClusterPlugin(object);

/** Checked on live objects too, because the other region may use an application's name for a component. */
export const isSystemComponent = (object: KubeObject): boolean =>
  isSystemNamespace(object.metadata.namespace) && isEvidentComponent(object);

/** A binding's other subjects, and objects that only come earlier in a restore, belong to others. */
const USE_RULES: ReadonlySet<string> = new Set(
  inferenceRules
    .filter((rule) => ![affinityRule, controllerKeyRule, waveRule].includes(rule))
    .map(({ name }) => name)
    .filter((name) => name !== 'binding-subject'),
);

/** Finds the roots, the objects that they use, and those that serve them, by key. */
export function withSupport(
  roots: readonly KubeObject[],
  others: readonly KubeObject[],
): ReadonlyMap<string, Inclusion> {
  const keys = new Set(roots.map(objectKey));
  const rest = others.filter((object) => !keys.has(objectKey(object)) && !isSuppliedObject(object));
  const follows = (rule: string): boolean => USE_RULES.has(rule);
  return inclusions([...roots, ...rest], keys, { infer: true, follows });
}

/** k3s and RKE2 install their add-ons through HelmCharts. */
const isChart = (object: KubeObject): boolean => kindOf(object) === 'HelmChart.helm.cattle.io';

export const releaseOf = (object: KubeObject): string | undefined =>
  isChart(object)
    ? object.metadata.name
    : (helmReleaseOf(object)?.name ?? object.metadata.labels?.[INSTANCE_LABEL]);

/** In system namespaces, controllers keep their identities, locks and status in these. Secrets may be an add-on's keys. */
const isControllerState = (object: KubeObject): boolean =>
  isClusterLevel(object) &&
  ['ConfigMap', 'Endpoints', 'Service', 'ServiceAccount'].includes(kindOf(object)) &&
  !isWrittenByUser(object);

/** Returns the keys of the cluster's own objects. The more of the cluster it is given, the more it recognises. */
export function clusterComponents(objects: readonly KubeObject[]): ReadonlySet<string> {
  const evident = new Set(objects.filter(isEvidentComponent));
  const roots = [...evident].filter(
    (object) => podTemplatesOf(object).length > 0 || isChart(object) || bindsControlPlane(object),
  );
  const homes = new Set(roots.map(({ metadata }) => metadata.namespace));
  const near = objects.filter(
    (object) =>
      object.kind !== 'Namespace' && (isClusterLevel(object) || homes.has(object.metadata.namespace)),
  );
  const releases = new Set(roots.flatMap((root) => releaseOf(root) ?? []));
  const installed = near.filter((object) => releases.has(releaseOf(object) ?? ''));
  const used = withSupport([...new Set([...roots, ...installed])], near);
  const groups = new Set(near.filter((object) => used.has(objectKey(object))).flatMap(writtenGroupsOf));
  // Address pools and node pools configure a plugin. Its policies and routes are the user's.
  const isOfPlugin = (object: KubeObject): boolean =>
    groups.has(groupOf(object.apiVersion)) &&
    (!isWrittenByUser(object) ||
      (object.metadata.namespace === undefined && !/(Policy|Set)$/.test(object.kind)));
  const isOwn = (object: KubeObject): boolean =>
    evident.has(object) || used.has(objectKey(object)) || isOfPlugin(object);
  const rest = near.filter((object) => !isOwn(object));
  const added = withSupport(
    rest.filter((object) => !isControllerState(object)),
    rest,
  );
  return new Set(near.map(objectKey).filter((key) => !added.has(key)));
}

/** The custom API groups that a role may change, without those that Kubernetes defines for many controllers. */
export const writtenGroupsOf = (role: KubeObject): readonly string[] =>
  arrayAt(role, 'rules')
    .filter((rule) => arrayAt(rule, 'verbs').some((verb) => !['get', 'list', 'watch'].includes(String(verb))))
    .flatMap((rule) => arrayAt(rule, 'apiGroups').map(String))
    .filter((group) => isCustom(group) && !group.endsWith('.k8s.io'));
