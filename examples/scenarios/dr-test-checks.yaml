# Runs a DR test every day, with one check of each type.
# See docs/configure/dr-tests.md.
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
  verification:
    every: 24h
    checks: # use the namespace names of the source region
      - name: the shop responds
        http:
          service: shop/web
          path: /healthz
          expect: { status: 200 }
        # beforeDNS: true also runs it in a switchover or failback, which requires recovery.moveChecks=true.
      - name: orders exist
        exec: # passes if the command exits with 0
          namespace: shop-data
          podSelector: { app: db }
          command: [sh, -c, "test $(psql -Atc 'select count(*) from orders') -gt 0"]
      - name: prices are complete
        job: { fromCronJob: shop/price-check } # passes if the Job completes
        timeout: 5m
