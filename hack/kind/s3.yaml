# An S3 server for the bucket `points`, outside both regions. The regions reach it on port 30900 of this node.
apiVersion: v1
kind: Namespace
metadata: { name: s3 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: s3, namespace: s3 }
spec:
  selector: { matchLabels: { app: s3 } }
  template:
    metadata: { labels: { app: s3 } }
    spec:
      containers:
        - name: s3
          image: localhost/antipode-kind/s3:1
          command: [/versitygw, --port, ":7070", --region, eu-central-1, --health, /up, --quiet, posix, --sidecar, /metadata, /objects]
          env: [{ name: ROOT_ACCESS_KEY_ID, value: points }, { name: ROOT_SECRET_ACCESS_KEY, value: correct-horse }]
          readinessProbe: { httpGet: { path: /up, port: 7070 }, periodSeconds: 2 }
          volumeMounts:
            - { name: data, mountPath: /objects/points, subPath: points }
            - { name: data, mountPath: /metadata, subPath: metadata }
      # The objects outlive the Pod, which tests kill.
      volumes: [{ name: data, hostPath: { path: /storage/s3, type: DirectoryOrCreate } }]
---
apiVersion: v1
kind: Service
metadata: { name: s3, namespace: s3 }
spec: { type: NodePort, selector: { app: s3 }, ports: [{ port: 7070, nodePort: 30900 }] }
