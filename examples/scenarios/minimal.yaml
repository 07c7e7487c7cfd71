# The smallest scenario. The regions are the names of RegionHealths, and failover is manual.
# It gets the installation's bucket and key, volume copies, database profiles, fencing and a weekly DR test.
apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata:
  name: shop
  namespace: dr
spec:
  source: { region: eu-west }
  recovery: { region: eu-north }
  objectives: { rpo: 5m, rto: 10m }
  resources:
    namespaces: [shop, shop-data]
