apiVersion: v1
kind: Namespace
metadata: { name: ledger }
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: { name: ledger, namespace: ledger }
spec:
  instances: 2
  imageName: localhost/antipode-kind/postgresql:15
  storage: { size: 1Gi }
  bootstrap: { initdb: { postInitApplicationSQL: ["CREATE TABLE records (at bigint)"] } }
