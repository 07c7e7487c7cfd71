/** References for certificates and secrets: cert-manager, NGINX Ingress annotations and External Secrets. */
import { type OperatorReference, referrer } from './reference.ts';

const signed = referrer('Certificate.cert-manager.io', 'CertificateRequest.cert-manager.io');
const certificate = referrer('Certificate.cert-manager.io');
const ingressOrGateway = referrer('Ingress.networking.k8s.io', 'Gateway.gateway.networking.k8s.io');
const ingress = referrer('Ingress.networking.k8s.io');
const issuer = referrer('Issuer.cert-manager.io');
const clusterIssuer: typeof issuer = (rule, path, details) =>
  referrer('ClusterIssuer.cert-manager.io')(rule, path, { ...IN_CERT_MANAGER, ...details });
const IN_CERT_MANAGER = { protectedNamespacesOnly: true, namespace: { always: 'cert-manager' } };
const externalSecret = referrer('ExternalSecret.external-secrets.io');
const clusterExternalSecret = referrer('ClusterExternalSecret.external-secrets.io');
const pushSecret = referrer('PushSecret.external-secrets.io');
const STORES = ['SecretStore.external-secrets.io', 'ClusterSecretStore.external-secrets.io'];
const secretStore: typeof issuer = (rule, path, details) =>
  referrer(...STORES)(rule, path, { ...details, protectedNamespacesOnly: true });

export const secretReferences: readonly OperatorReference[] = [
  signed('cert-manager-issuer', 'spec.issuerRef', {
    to: 'named',
    defaultKind: 'Issuer.cert-manager.io',
    description:
      'A Certificate is signed by an Issuer or ClusterIssuer, or by an issuer of another operator.',
  }),
  certificate('cert-manager-kept-secret', 'spec.secretName', {
    certainty: 'likely',
    optional: true,
    description: 'A Certificate reuses an existing Secret instead of requesting a new certificate.',
  }),
  ingressOrGateway('cert-manager-ingress-issuer', 'metadata.annotations["cert-manager.io/issuer"]', {
    to: 'named',
    defaultKind: 'Issuer.cert-manager.io',
    typeIn: {
      kind: 'metadata.annotations["cert-manager.io/issuer-kind"]',
      group: 'metadata.annotations["cert-manager.io/issuer-group"]',
    },
    description:
      'The cert-manager operator has the certificate of an Ingress or Gateway signed by an Issuer.',
  }),
  ingressOrGateway(
    'cert-manager-ingress-cluster-issuer',
    'metadata.annotations["cert-manager.io/cluster-issuer"]',
    {
      to: ['ClusterIssuer.cert-manager.io'],
      description:
        'The cert-manager operator has the certificate of an Ingress or Gateway signed by a ClusterIssuer.',
    },
  ),
  issuer('cert-manager-ca', 'spec.ca.secretName', {
    description: 'An Issuer signs with the key in a Secret.',
  }),
  issuer('cert-manager-account-key', 'spec.acme.privateKeySecretRef', {
    optional: true,
    description:
      'An Issuer identifies itself to its ACME server with the key in a Secret, and registers again without it.',
  }),
  issuer('cert-manager-vault-secret', 'spec.vault.auth.*.secretRef', {
    description: 'An Issuer logs in to Vault with the credentials in a Secret.',
  }),
  issuer('cert-manager-solver-secret', 'spec.acme.solvers[*].dns01.*.*SecretRef', {
    description: 'An Issuer changes DNS with the credentials in a Secret.',
  }),
  clusterIssuer('cert-manager-cluster-ca', 'spec.ca.secretName', {
    description: 'A ClusterIssuer signs with the key in a Secret of the namespace of cert-manager.',
  }),
  clusterIssuer('cert-manager-cluster-account-key', 'spec.acme.privateKeySecretRef', {
    optional: true,
    description:
      'A ClusterIssuer identifies itself to its ACME server with the key in a Secret, and registers again without it.',
  }),
  clusterIssuer('cert-manager-cluster-solver-secret', 'spec.acme.solvers[*].dns01.*.*SecretRef', {
    description: 'A ClusterIssuer changes DNS with the credentials in a Secret.',
  }),
  clusterIssuer('cert-manager-cluster-vault-secret', 'spec.vault.auth.*.secretRef', {
    description: 'A ClusterIssuer logs in to Vault with the credentials in a Secret.',
  }),
  ...['auth-secret', 'auth-tls-secret', 'proxy-ssl-secret'].map((annotation) =>
    ingress(`nginx-${annotation}`, `metadata.annotations["nginx.ingress.kubernetes.io/${annotation}"]`, {
      description:
        'The NGINX controller reads the Secret that an Ingress names, and refuses requests without it.',
    }),
  ),
  externalSecret('external-secret-store', 'spec.secretStoreRef', {
    to: STORES,
    description: 'An ExternalSecret is read from a store.',
  }),
  externalSecret('external-secret-source-store', 'spec.data[*].sourceRef.storeRef', {
    to: STORES,
    description: 'One entry of an ExternalSecret is read from a store of its own.',
  }),
  externalSecret('external-secret-generator', 'spec.dataFrom[*].sourceRef.generatorRef', {
    to: 'named',
    description: 'An ExternalSecret takes values from a generator.',
  }),
  clusterExternalSecret('cluster-external-secret-store', 'spec.externalSecretSpec.secretStoreRef', {
    to: ['ClusterSecretStore.external-secrets.io', 'SecretStore.external-secrets.io'],
    description: 'A ClusterExternalSecret is read from a store.',
  }),
  pushSecret('push-secret-store', 'spec.secretStoreRefs[*]', {
    to: STORES,
    description: 'A PushSecret writes to a store.',
  }),
  pushSecret('push-secret-source', 'spec.selector.secret', {
    description: 'A PushSecret writes what is in a Secret.',
  }),
  secretStore('secret-store-secret', 'spec.provider.*.auth.secretRef.*', {
    description: 'A store logs in to its provider with the credentials in a Secret.',
  }),
  secretStore('secret-store-azure-secret', 'spec.provider.azurekv.authSecretRef.*', {
    description: 'A store logs in to Azure Key Vault with the credentials in a Secret.',
  }),
  secretStore('secret-store-vault-secret', 'spec.provider.vault.auth.*.secretRef', {
    description: 'A store logs in to Vault with the credentials in a Secret.',
  }),
  secretStore('secret-store-vault-role', 'spec.provider.vault.auth.appRole.roleRef', {
    description: 'A store takes its Vault role ID from a Secret.',
  }),
  secretStore('secret-store-token', 'spec.provider.*.auth.tokenSecretRef', {
    description: 'A store logs in to its provider with the token in a Secret.',
  }),
  secretStore('secret-store-account', 'spec.provider.*.auth.*.serviceAccountRef', {
    to: ['ServiceAccount'],
    description: 'A store logs in to its provider as a ServiceAccount.',
  }),
];
