# Uses another bucket than the installation's, leaves a PVC out, and keeps more history.
# See docs/configure/volumes.md.
apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata:
  name: shop
  namespace: dr
spec:
  source: { region: eu-west }
  recovery: { region: eu-north }
  objectives: { rpo: 15m, rto: 10m }
  resources:
    namespaces: [shop, shop-data]
  replication:
    store:
      s3:
        bucket: points # must be outside the source region
        region: eu-central-1
        endpoint: https://s3.example.com # on AWS, omit this line and the next
        forcePathStyle: true
        credentialsSecret: bucket # in the operator's namespace, with accessKeyId and secretAccessKey
    volumes:
      claims:
        - { claim: shop/cache-*, strategy: Exclude } # restored empty
    retention: { weekly: 4 } # in addition to the last week
