# What a platform team configures in each cluster: a CA, access to the secret manager, and a project.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: root, namespace: cert-manager }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: company-ca, namespace: cert-manager }
spec: { isCA: true, commonName: Company CA, secretName: company-ca, issuerRef: { name: root } }
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: { name: company }
spec: { ca: { secretName: company-ca } }
---
apiVersion: v1
kind: Secret
metadata: { name: secret-manager, namespace: external-secrets, labels: { external-secrets.io/type: webhook } }
stringData: { token: open-sesame }
---
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata: { name: company }
spec:
  provider:
    webhook:
      url: "http://OBJECTIVE_ADDRESS:30200/{{ .auth.token }}/{{ .remoteRef.key }}"
      result: {}
      secrets: [{ name: auth, secretRef: { name: secret-manager, namespace: external-secrets } }]
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: { name: default, namespace: argocd }
spec:
  sourceRepos: ["*"]
  destinations: [{ server: "*", namespace: "*" }]
  clusterResourceWhitelist: [{ group: "*", kind: "*" }]
---
# Argo CD's API server would generate this, but the core installation has none.
apiVersion: v1
kind: Secret
metadata: { name: argocd-secret, namespace: argocd }
stringData: { server.secretkey: correct-horse }
