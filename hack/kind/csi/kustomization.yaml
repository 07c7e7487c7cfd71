# The driver of strict regions: it attaches volumes, keeps them in zones, and has the habits in strict.json.
resources: [driver.yaml]
configMapGenerator:
  - { name: csi-lab-habits, namespace: kube-system, files: [faults.json=strict.json] }
patches:
  - patch: |
      apiVersion: storage.k8s.io/v1
      kind: CSIDriver
      metadata: { name: csi.lab.antipode.dev }
      spec: { attachRequired: true, storageCapacity: true }
  - patch: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: csi-lab, namespace: kube-system }
      spec:
        template:
          spec:
            containers:
              - name: driver
                args: [--attach, --topology=csi.lab.antipode.dev/zone, --faults=/habits/faults.json]
                volumeMounts: [{ name: habits, mountPath: /habits }]
              - name: provisioner
                args: [--strict-topology, --enable-capacity, --capacity-ownerref-level=-1]
                env: [{ name: NAMESPACE, value: kube-system }]
              - name: attacher
                image: localhost/antipode-kind/csi:1
                command: [csi-attacher, --csi-address=/run/csi/csi.sock, --timeout=2m]
                volumeMounts: [{ name: run, mountPath: /run/csi }]
            volumes: [{ name: habits, configMap: { name: csi-lab-habits } }]
  - patch: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: csi-lab-node, namespace: kube-system }
      spec:
        template:
          spec:
            containers:
              - name: node
                args: [/habits/faults.json]
                volumeMounts: [{ name: habits, mountPath: /habits }]
            volumes: [{ name: habits, configMap: { name: csi-lab-habits } }]
