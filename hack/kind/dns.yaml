# The DNS provider for the zone dr.test, and external-dns, which publishes the objective cluster's records to it.
# hack/kind/dns.sh fills in the images, reusing the cluster's own etcd and CoreDNS images.
apiVersion: v1
kind: Namespace
metadata: { name: dns }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: external-dns, namespace: dns }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: external-dns }
rules:
  - { apiGroups: [""], resources: [services, pods, nodes, endpoints], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: external-dns }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: external-dns }
subjects: [{ kind: ServiceAccount, name: external-dns, namespace: dns }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: zone, namespace: dns }
data:
  Corefile: |
    dr.test:5353 {
      etcd {
        path /skydns
        endpoint http://127.0.0.1:12379
      }
      errors
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: zone, namespace: dns }
spec:
  selector: { matchLabels: { app: zone } }
  template:
    metadata: { labels: { app: zone } }
    spec:
      serviceAccountName: external-dns
      hostNetwork: true
      containers:
        - name: etcd
          image: ETCD
          command: [etcd, --data-dir=/tmp/etcd, "--listen-client-urls=http://127.0.0.1:12379", "--advertise-client-urls=http://127.0.0.1:12379", "--listen-peer-urls=http://127.0.0.1:12380"]
          volumeMounts: [{ name: data, mountPath: /tmp }]
        - name: coredns
          image: COREDNS
          args: [-conf, /zone/Corefile]
          volumeMounts: [{ name: zone, mountPath: /zone }]
        - name: external-dns
          image: EXTERNAL_DNS
          env: [{ name: ETCD_URLS, value: "http://127.0.0.1:12379" }]
          args:
            - --source=service
            - --service-type-filter=ExternalName
            - --provider=coredns
            - --coredns-prefix=/skydns/
            - --domain-filter=dr.test
            - --policy=upsert-only
            - --registry=txt
            - --txt-owner-id=antipode-objective
            - --interval=10s
            - --events
            - --metrics-address=127.0.0.1:17979
      volumes:
        - { name: zone, configMap: { name: zone } }
        - { name: data, emptyDir: {} }
