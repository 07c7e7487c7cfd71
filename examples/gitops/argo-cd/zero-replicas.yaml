# For the recovery region: Argo CD creates the workloads stopped, and does not stop them again after a failover.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: shop, namespace: argocd }
spec:
  project: default
  source: { repoURL: https://git.example.com/apps.git, path: shop/standby }
  destination: { server: https://kubernetes.default.svc, namespace: shop }
  syncPolicy:
    automated: { prune: true, selfHeal: true }
    syncOptions: [RespectIgnoreDifferences=true]
  ignoreDifferences:
    - { group: apps, kind: Deployment, jsonPointers: [/spec/replicas] }
    - { group: apps, kind: StatefulSet, jsonPointers: [/spec/replicas] }
    - { group: batch, kind: CronJob, jsonPointers: [/spec/suspend] }
