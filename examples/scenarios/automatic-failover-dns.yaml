# Fails over when eu-west is marked Failed, and switches a DNS record.
# Requires probes for eu-west, and external-dns.
# See docs/configure/automatic-failover.md and docs/configure/traffic.md.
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
  replication:
    store:
      s3: { bucket: points, region: eu-central-1, credentialsSecret: bucket }
  priority: 100 # queued failovers with a higher priority start first
  failover:
    mode: Automatic # or AutomaticWithApproval, which waits for kubectl dr approve
    maxDataLoss: 10m # a larger loss requires a manual failover
    waitPeriod: 1h # minimum time since the last failover, switchover or failback
  dns:
    records:
      - hostname: shop.example.com
        ttl: 60
        source: { addresses: [192.0.2.1] }
        recovery: { addresses: [198.51.100.1] } # or a LoadBalancer: { service: { namespace: shop, name: web } }
