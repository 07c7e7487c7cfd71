apiVersion: v1
kind: ServiceAccount
metadata: { name: cloud, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: cloud }
rules:
  - { apiGroups: [""], resources: [services], verbs: [list] }
  - { apiGroups: [""], resources: [services/status], verbs: [patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: cloud }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloud }
subjects: [{ kind: ServiceAccount, name: cloud, namespace: kube-system }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cloud, namespace: kube-system }
spec:
  selector: { matchLabels: { app: cloud } }
  template:
    metadata: { labels: { app: cloud } }
    spec:
      serviceAccountName: cloud
      containers:
        - name: cloud
          image: localhost/antipode-kind/csi:1
          command: [node, /cloud/load-balancers.mjs]
          env:
            - { name: NODE_ADDRESS, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          volumeMounts: [{ name: cloud, mountPath: /cloud }]
      volumes: [{ name: cloud, configMap: { name: cloud } }]
