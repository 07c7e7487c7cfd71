# Uses Velero to create recovery points, and its data mover to copy volume data.
# Requires Velero with CSI support and the node agent, and velero.enabled=true, in both regions.
# See docs/configure/velero.md.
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
    engine: velero
    velero:
      namespace: velero
      storageLocation: default # a BackupStorageLocation in both regions
      snapshotMoveData: true
    store:
      s3:
        bucket: points # the bucket of the BackupStorageLocation
        prefix: dr/shop # the BackupStorageLocation's prefix must be dr/shop/velero
        region: eu-central-1
        credentialsSecret: bucket
