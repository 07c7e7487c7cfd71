apiVersion: v1
kind: Namespace
metadata: { name: volsync-system }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: volsync, namespace: volsync-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: volsync }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: volsync, namespace: volsync-system }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: volsync, namespace: volsync-system }
spec:
  selector: { matchLabels: { app: volsync } }
  template:
    metadata: { labels: { app: volsync } }
    spec:
      serviceAccountName: volsync
      containers:
        - name: manager
          image: localhost/antipode-kind/volsync:0.14.0
          command: [/manager, --rsync-tls-container-image=localhost/antipode-kind/volsync:0.14.0]
          env: [{ name: VOLSYNC_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
          readinessProbe: { httpGet: { path: /readyz, port: 8081 }, periodSeconds: 2 }
