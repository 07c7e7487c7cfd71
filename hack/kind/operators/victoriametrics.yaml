apiVersion: v1
kind: Namespace
metadata: { name: metrics }
---
apiVersion: operator.victoriametrics.com/v1beta1
kind: VMSingle
metadata: { name: main, namespace: metrics }
spec:
  # docker.io/victoriametrics/victoria-metrics:v1.152.0
  image: { tag: v1.152.0 }
  retentionPeriod: "1"
  useDefaultResources: false
  storage: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: clients, namespace: metrics }
spec:
  type: NodePort
  selector: { app.kubernetes.io/name: vmsingle }
  ports: [{ port: 8428, targetPort: http, nodePort: 30428 }]
