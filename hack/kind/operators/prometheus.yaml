# The operator's manifest must create this namespace, and install the operator in it.
apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: { name: main, namespace: monitoring }
spec:
  image: quay.io/prometheus/prometheus:v2.42.0
  version: v2.42.0
  enableRemoteWriteReceiver: true
  securityContext: { runAsUser: 1000, fsGroup: 1000 }
  storage:
    volumeClaimTemplate:
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: clients, namespace: monitoring }
spec:
  type: NodePort
  selector: { operator.prometheus.io/name: main }
  ports: [{ port: 9090, nodePort: 30090 }]
