# Restores selected objects in the active region.
# See docs/recover/restore-data.md.
apiVersion: antipode.dev/v1alpha1
kind: DRExecution
metadata:
  name: shop-restore-1
  namespace: dr
spec:
  scenario: shop
  kind: Restore
  recoveryPoint: dr-shop-20261218030000 # a name from kubectl dr points
  objects:
    - Namespace/shop # recreates every missing object in the namespace
    - ConfigMap/shop/settings # reverts the object if it exists
  reason: undo a bad deployment
