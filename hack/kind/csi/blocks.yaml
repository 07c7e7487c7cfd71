apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: csi-lab-block }
provisioner: csi.lab.antipode.dev
parameters: { disk: "true" }
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: snapshotmetadataservices.cbt.storage.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, a stand-in for tests" }
spec:
  group: cbt.storage.k8s.io
  scope: Cluster
  names: { kind: SnapshotMetadataService, plural: snapshotmetadataservices }
  versions:
    - name: v1beta1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
---
apiVersion: v1
kind: Service
metadata: { name: csi-lab-tracking, namespace: kube-system }
spec: { clusterIP: None, selector: { app: csi-lab-tracking }, ports: [{ port: 50051 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: csi-lab-tracking, namespace: kube-system }
spec:
  selector: { matchLabels: { app: csi-lab-tracking } }
  template:
    metadata: { labels: { app: csi-lab-tracking } }
    spec:
      serviceAccountName: csi-lab
      containers:
        - name: tracking
          image: localhost/antipode-kind/csi:1
          command: [node, tracking.mjs]
          env: [{ name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }]
          resources: { requests: { cpu: 50m } }
          volumeMounts: [{ name: storage, mountPath: /storage }]
      volumes: [{ name: storage, hostPath: { path: /storage } }]
