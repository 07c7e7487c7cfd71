# A Git server (port 30418) and a secret manager (port 30200), outside both regions.
apiVersion: v1
kind: Namespace
metadata: { name: outside }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: outside, namespace: outside }
spec:
  selector: { matchLabels: { app: outside } }
  template:
    metadata: { labels: { app: outside } }
    spec:
      containers:
        - name: servers
          image: localhost/antipode-kind/argocd:3.4.3
          workingDir: /tmp
          args:
            - sh
            - -ec
            - |
              mkdir -p secrets/open-sesame
              printf battery-staple >secrets/open-sesame/database
              busybox httpd -p 8200 -h secrets
              git init -q -b main store && cd store && cp /manifests/*.yaml . && git add .
              git -c user.name=test -c user.email=test@example.com commit -qm 'Deploy the store'
              exec git daemon --export-all --base-path=/tmp
          startupProbe: { tcpSocket: { port: 9418 }, periodSeconds: 2, failureThreshold: 60 }
          volumeMounts: [{ name: manifests, mountPath: /manifests }]
      volumes: [{ name: manifests, configMap: { name: manifests } }]
---
apiVersion: v1
kind: Service
metadata: { name: outside, namespace: outside }
spec:
  type: NodePort
  selector: { app: outside }
  ports: [{ name: git, port: 9418, nodePort: 30418 }, { name: secrets, port: 8200, nodePort: 30200 }]
