apiVersion: v1
kind: Namespace
metadata: { name: queue }
---
apiVersion: v1
kind: Secret
metadata: { name: login, namespace: queue }
stringData: { password: only-for-tests }
---
# Without Sentinel, the operator itself elects the primary.
apiVersion: redis.redis.opstreelabs.in/v1beta2
kind: RedisReplication
metadata: { name: redis, namespace: queue }
spec:
  clusterSize: 3
  podSecurityContext: { runAsUser: 1000, fsGroup: 1000 }
  # On a busy machine, a probe needs more than a second.
  livenessProbe: { timeoutSeconds: 30 }
  readinessProbe: { timeoutSeconds: 30 }
  kubernetesConfig:
    image: quay.io/opstree/redis:v7.0.15
    imagePullPolicy: IfNotPresent
    redisSecret: { name: login, key: password }
  storage:
    volumeClaimTemplate:
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: clients, namespace: queue }
spec:
  type: NodePort
  selector: { app: redis, redis-role: master }
  ports: [{ port: 6379, nodePort: 30379 }]
