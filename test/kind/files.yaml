# A file tree on local-path, beside the shop's database. Tests write to it with kubectl exec.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: files, namespace: shop }
spec: { storageClassName: local-path, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: files, namespace: shop }
spec:
  selector: { matchLabels: { app: files } }
  template:
    metadata: { labels: { app: files } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: files
          image: localhost/antipode-kind/shop:1
          command: [sleep, infinity]
          workingDir: /files
          volumeMounts: [{ name: files, mountPath: /files }]
      volumes: [{ name: files, persistentVolumeClaim: { claimName: files } }]
