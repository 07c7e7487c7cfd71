# Git deploys to the primary region only. After a failover, apply the same Kustomization in the recovery region.
apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata: { name: shop, namespace: dr }
spec:
  source: { region: eu-west }
  recovery: { region: eu-north }
  objectives: { rpo: 5m, rto: 15m }
  resources: { namespaces: [shop] }
