# Git deploys the same manifests to both regions, and Antipode keeps the recovery region fenced.
apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata: { name: shop, namespace: dr }
spec:
  source: { region: eu-west }
  recovery: { region: eu-north }
  objectives: { rpo: 5m, rto: 15m }
  resources: { namespaces: [shop] }
  gitOps: { fenceStandby: true, suspend: true }
