kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
    extraMounts: [{ hostPath: STORAGE, containerPath: /storage }]
  - { role: worker, extraMounts: [{ hostPath: STORAGE, containerPath: /storage }] }
