# Returns the application to its primary region without data loss. It is down during the move.
# See docs/recover/fencing-and-failback.md.
apiVersion: antipode.dev/v1alpha1
kind: DRExecution
metadata:
  name: shop-failback-1
  namespace: dr
spec:
  scenario: shop
  kind: Failback
  reason: eu-west has recovered
