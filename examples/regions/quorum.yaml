# Marks eu-west as Failed only when two of three clusters agree. Replaces eu-west in regions.yaml.
# Each observer runs the chart with part=observer, and needs a RegionHealth with the same name.
# See docs/configure/automatic-failover.md.
apiVersion: antipode.dev/v1alpha1
kind: RegionHealth
metadata:
  name: eu-west
spec:
  region: eu-west-1
  clusterRef:
    secretName: eu-west-kubeconfig
  probes:
    - name: shop # without a zone, the probe applies to the whole region
      http: { url: "https://eu-west.shop.example.com/healthz" }
  quorum:
    required: 2 # a majority of the observers and the objective cluster
    observers:
      # Each Secret holds a kubeconfig that can read RegionHealths in the observer's cluster.
      - { name: us-east, secretName: us-east-kubeconfig }
      - { name: ap-south, secretName: ap-south-kubeconfig }
  access:
    - scenariosIn: [dr]
      namespaces: [shop, shop-data]
      into: [shop, shop-data]
      hooks: true
      hostnames: [shop.example.com]
