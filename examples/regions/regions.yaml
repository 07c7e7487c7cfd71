# A source region and a recovery region. Each secretName refers to a kubeconfig Secret in the operator's namespace.
# See docs/installation.md and docs/configure/automatic-failover.md.
apiVersion: antipode.dev/v1alpha1
kind: RegionHealth
metadata:
  name: eu-west
spec:
  region: eu-west-1 # the value of the node label topology.kubernetes.io/region
  clusterRef:
    secretName: eu-west-kubeconfig
  # One probe per zone. Probes distinguish a region failure from an unreachable API server.
  probes:
    - name: zone-a
      zone: eu-west-1a
      http: { url: "https://a.shop.example.com/healthz" }
    - name: zone-b
      zone: eu-west-1b
      http: { url: "https://b.shop.example.com/healthz" }
  failure:
    for: 60s # how long all zones must be down before the verdict is Failed
  # Without access rules, only the scenarios in the namespace dr can use the region: see docs/operate/security.md.
  # Fencing requires both namespaces and into.
  access:
    - scenariosIn: [dr]
      namespaces: [shop, shop-data] # may be protected
      into: [shop, shop-data] # may be restored into
      hooks: true # for database profiles
      hostnames: [shop.example.com]
---
apiVersion: antipode.dev/v1alpha1
kind: RegionHealth
metadata:
  name: eu-north
spec:
  region: eu-north-1
  clusterRef:
    secretName: eu-north-kubeconfig
  access:
    - scenariosIn: [dr]
      namespaces: [shop, shop-data]
      into: [shop, shop-data]
      hooks: true
      hostnames: [shop.example.com]
