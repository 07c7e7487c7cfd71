/**
 * References of KubeVirt and CDI. A VM's template is also read as a pod template, which covers the volumes that name a
 * PVC, a ConfigMap or a Secret in the usual fields. References that need code are in infer/kubevirt.ts.
 */
import { DATA_VOLUME, VM } from '../../objects/kubevirt/kinds.ts';
import { type OperatorReference, referrer } from './reference.ts';

const vm = referrer(VM);
const ofTemplate: typeof vm = (rule, path, details) =>
  vm(`kubevirt-${rule}`, `spec.template.spec.${path}`, details);

/** A disk that is restored with its data is not imported, so these references are optional. */
const ofImport: typeof vm = (rule, path, details) =>
  referrer(DATA_VOLUME)(`kubevirt-${rule}`, `spec.source.*.${path}`, { ...details, optional: true });

export const kubevirtReferences: readonly OperatorReference[] = [
  ofTemplate('ephemeral-claim', 'volumes[*].ephemeral.persistentVolumeClaim.claimName', {
    to: ['PersistentVolumeClaim'],
    description: 'An ephemeral disk is a copy-on-write layer over a PVC.',
  }),
  ofTemplate('memory-dump-claim', 'volumes[*].memoryDump.claimName', {
    to: ['PersistentVolumeClaim'],
    description: 'A VM writes its memory dump to a PVC.',
  }),
  ofTemplate('network-data', 'volumes[*].*.networkDataSecretRef', {
    description: 'A VM reads its cloud-init network configuration from a Secret.',
  }),
  ofTemplate('sysprep-secret', 'volumes[*].sysprep.secret', {
    description: 'A Windows VM reads its answer file from a Secret.',
  }),
  ofTemplate('sysprep-config-map', 'volumes[*].sysprep.configMap', {
    to: ['ConfigMap'],
    description: 'A Windows VM reads its answer file from a ConfigMap.',
  }),
  ofTemplate('disk-pull-secret', 'volumes[*].containerDisk.imagePullSecret', {
    description: 'A container disk is pulled with the credentials in a Secret.',
  }),
  ofTemplate('kernel-pull-secret', 'domain.firmware.kernelBoot.container.imagePullSecret', {
    description: 'The kernel of a VM is pulled with the credentials in a Secret.',
  }),
  ofTemplate('access-credentials', 'accessCredentials[*].*.source.secret.secretName', {
    description: 'The SSH keys and passwords of a guest come from a Secret.',
  }),
  ofTemplate('service-account', 'volumes[*].serviceAccount.serviceAccountName', {
    to: ['ServiceAccount'],
    description: 'A VM mounts the token of a ServiceAccount.',
  }),
  ofTemplate('network', 'networks[*].multus.networkName', {
    to: ['NetworkAttachmentDefinition.k8s.cni.cncf.io'],
    // A definition in another namespace belongs to the platform, and names the bridges and VLANs of its own region.
    protectedNamespacesOnly: true,
    description: 'A VM is attached to the network that a NetworkAttachmentDefinition describes.',
  }),
  ofImport('import-secret', 'secretRef', {
    description: 'A disk is imported with the credentials in a Secret.',
  }),
  ofImport('import-headers', 'secretExtraHeaders[*]', {
    description: 'A disk is imported with the HTTP headers in a Secret.',
  }),
  ofImport('import-certificates', 'certConfigMap', {
    to: ['ConfigMap'],
    description: 'A disk is imported from a server whose CA certificate is in a ConfigMap.',
  }),
];
