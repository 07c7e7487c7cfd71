# Restores the application in the other region and switches DNS. Writes since the recovery point are lost.
# See docs/recover/region-down.md.
apiVersion: antipode.dev/v1alpha1
kind: DRExecution
metadata:
  name: shop-failover-1
  namespace: dr
spec:
  scenario: shop
  kind: Failover
  from: eu-west # optional: refuses the failover if the application is active elsewhere
  recoveryPoint: latest # or a name from kubectl dr points
  reason: eu-west is down
