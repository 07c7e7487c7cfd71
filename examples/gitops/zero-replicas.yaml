# Git deploys to both regions, with zero replicas in the recovery region.
# The recovery region needs flux/zero-replicas.yaml or argo-cd/zero-replicas.yaml, or set gitOps.suspend here.
apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata: { name: shop, namespace: dr }
spec:
  source: { region: eu-west }
  recovery: { region: eu-north }
  objectives: { rpo: 5m, rto: 15m }
  resources: { namespaces: [shop] }
  gitOps: { adopt: Tracked }
