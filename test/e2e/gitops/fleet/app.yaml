apiVersion: v1
kind: Namespace
metadata: { name: fleet }
---
apiVersion: apps/v1
kind: Deployment
metadata: { namespace: fleet, name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: web }] }
