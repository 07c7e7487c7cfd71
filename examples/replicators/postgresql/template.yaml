# Apply this in both regions, outside the protected namespaces. Then create two Secrets in each:
#   kubectl -n ledger-dr create secret generic database --from-literal=PGPASSWORD=PASSWORD \
#     --from-literal=LOCAL='host=THIS_HOST user=antipode dbname=postgres sslmode=require' \
#     --from-literal=PEER='host=OTHER_HOST user=antipode dbname=postgres sslmode=require' \
#     --from-literal=SSH_TARGET=postgres@THIS_HOST
#   kubectl -n ledger-dr create secret generic ssh --from-file=key --from-file=known_hosts
# In the scenario: replicators: [{ name: ledger, job: { template: ledger-dr/replicator } }]
apiVersion: v1
kind: Namespace
metadata: { name: ledger-dr }
---
apiVersion: v1
kind: PodTemplate
metadata:
  name: replicator
  namespace: ledger-dr
  labels: { antipode.dev/replicator: ledger }
template:
  spec:
    automountServiceAccountToken: false
    securityContext: { runAsNonRoot: true, fsGroup: 65534, seccompProfile: { type: RuntimeDefault } }
    containers:
      - name: replicator
        # Build it from the Dockerfile, and push it to a registry that survives the loss of the other region.
        image: registry.example.com/postgresql-replicator:1
        command: [sh, -c, replicator.sh >/dev/termination-log]
        envFrom: [{ secretRef: { name: database } }]
        volumeMounts: [{ name: ssh, mountPath: /ssh }]
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    volumes: [{ name: ssh, secret: { secretName: ssh } }]
