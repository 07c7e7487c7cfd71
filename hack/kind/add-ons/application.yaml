# Deploys store.yaml from Git.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: store, namespace: argocd }
spec:
  project: default
  source: { repoURL: "git://OBJECTIVE_ADDRESS:30418/store", targetRevision: main, path: . }
  destination: { server: https://kubernetes.default.svc, namespace: store }
  syncPolicy:
    automated: { prune: true, selfHeal: true }
    syncOptions: [CreateNamespace=true]
