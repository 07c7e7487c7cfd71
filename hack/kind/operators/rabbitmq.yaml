apiVersion: v1
kind: Namespace
metadata: { name: rabbit }
---
# Only the version, the login, the sizes and a timeout differ from the operator's defaults.
apiVersion: rabbitmq.com/v1beta1
kind: RabbitmqCluster
metadata: { name: rabbit, namespace: rabbit }
spec:
  image: docker.io/library/rabbitmq:4.2.5-management
  replicas: 3
  rabbitmq: { additionalConfig: "default_user = test\ndefault_pass = only-for-tests" }
  persistence: { storage: 1Gi }
  resources: { requests: { cpu: 50m, memory: 1Gi }, limits: { memory: 1Gi } }
  # On a busy machine, rabbitmqctl needs more than five seconds.
  override:
    statefulSet:
      spec:
        template:
          spec:
            containers:
              - name: rabbitmq
                startupProbe:
                  exec: { command: [bash, -c, "rabbitmqctl eval 'rabbit_nodes:reached_target_cluster_size().' | grep -qx true"] }
                  initialDelaySeconds: 30
                  timeoutSeconds: 60
                  failureThreshold: 60
---
# The test's client uses the management API.
apiVersion: v1
kind: Service
metadata: { name: management, namespace: rabbit }
spec:
  type: NodePort
  selector: { app.kubernetes.io/name: rabbit }
  ports: [{ port: 15672, nodePort: 30672 }]
