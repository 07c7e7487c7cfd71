# The configuration that you write: two regions and one scenario.
apiVersion: antipode.dev/v1alpha1
kind: RegionHealth
metadata: { name: eu-west }
spec:
  region: eu-west-1
  clusterRef: { secretName: eu-west-kubeconfig }
  probes: [] # one per zone; the demo fills in the addresses
  failure: { zones: 2, for: 10s, recoverAfter: 5s }
  interval: 2s
---
apiVersion: antipode.dev/v1alpha1
kind: RegionHealth
metadata: { name: eu-north }
spec:
  region: eu-north-1
  clusterRef: { secretName: eu-north-kubeconfig }
  probes: []
  failure: { zones: 2, for: 10s, recoverAfter: 5s }
  interval: 2s
---
apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata: { name: shop, namespace: dr }
spec:
  source: { region: eu-west }
  recovery: { region: eu-north }
  objectives: { rpo: 1m, rto: 2m }
  resources: { namespaces: [shop, shop-data] }
  # That is enough to protect the shop. The rest adds automatic failover, a check of its orders, and DNS.
  # A busy machine can miss the RPO, which by default would block the failover.
  failover: { mode: Automatic, maxDataLoss: 5m }
  verification:
    checks:
      - name: orders are there
        http: { service: shop/web, path: /orders, expect: { bodyMatches: '"orders": *[1-9]' } }
  dns:
    records:
      - hostname: shop.dr.test
        source: { service: { namespace: shop, name: web } }
        recovery: { service: { namespace: shop, name: web } }
