# Moves the application to its recovery region without data loss. It is down during the move.
# See docs/recover/fencing-and-failback.md.
apiVersion: antipode.dev/v1alpha1
kind: DRExecution
metadata:
  name: shop-switchover-1
  namespace: dr
spec:
  scenario: shop
  kind: Switchover
  from: eu-west # optional: refuses the switchover if the application is active elsewhere
  reason: maintenance in eu-west
