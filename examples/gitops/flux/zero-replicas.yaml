# For the recovery region: Flux creates the workloads stopped, and does not stop them again after a failover.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: shop, namespace: flux-system }
spec:
  interval: 10m
  sourceRef: { kind: GitRepository, name: apps }
  path: ./shop/standby
  prune: true
  ignore:
    - paths: [/spec/replicas]
      target: { kind: (Deployment|StatefulSet) }
    - paths: [/spec/suspend]
      target: { kind: CronJob }
