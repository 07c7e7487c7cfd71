# Both controllers share a Pod, so that artifacts are served on its loopback address.
apiVersion: v1
kind: Namespace
metadata: { name: flux-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: flux }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: default, namespace: flux-system }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: flux, namespace: flux-system }
spec:
  selector: { matchLabels: { app: flux } }
  template:
    metadata: { labels: { app: flux } }
    spec:
      containers:
        - name: source
          image: localhost/antipode-kind/flux:1
          command: [/source-controller, --metrics-addr=0, --health-addr=0, --max-retry-delay=10s, --storage-path=/data, "--storage-adv-addr=127.0.0.1:9090"]
          volumeMounts: [{ name: tmp, mountPath: /tmp }, { name: data, mountPath: /data }]
        - name: kustomize
          image: localhost/antipode-kind/flux:1
          command: [/kustomize-controller, --metrics-addr=0, --health-addr=0, --max-retry-delay=10s]
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
      volumes: [{ name: tmp, emptyDir: {} }, { name: data, emptyDir: {} }]
