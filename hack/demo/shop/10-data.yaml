# State: a Postgres-like StatefulSet with a PVC, Redis, and a message queue.
apiVersion: v1
kind: Secret
metadata: { name: db-credentials, namespace: shop-data }
type: Opaque
stringData:
  username: shop
  password: demo-password-6f1d0c
---
apiVersion: v1
kind: Secret
metadata: { name: db-tls, namespace: shop-data }
type: Opaque
data:
  # Binary data, which must be restored unchanged.
  keystore.p12: AAECAwQFBgcICQoLDA0OD/Dx8vP09fb3+Pn6+/z9/v8=
---
apiVersion: v1
kind: ConfigMap
metadata: { name: db-config, namespace: shop-data }
data:
  postgresql.conf: |
    max_connections = 200
    synchronous_commit = on
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: db, namespace: shop-data }
---
apiVersion: v1
kind: Service
metadata: { name: db, namespace: shop-data }
spec:
  clusterIP: None
  selector: { app: db }
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: shop-data }
spec:
  serviceName: db
  replicas: 2
  selector: { matchLabels: { app: db } }
  template:
    metadata:
      labels: { app: db }
      # A simulated Pod cannot run the commands of PostgreSQL's profile.
      annotations: { antipode.dev/database-profiles: "false" }
    spec:
      serviceAccountName: db
      priorityClassName: shop-critical
      containers:
        - name: postgres
          image: registry.example.com/postgres:17
          envFrom: [{ secretRef: { name: db-credentials } }]
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql }
            - { name: config, mountPath: /etc/postgresql }
            - { name: tls, mountPath: /etc/postgresql-tls }
      volumes:
        - { name: config, configMap: { name: db-config } }
        - { name: tls, secret: { secretName: db-tls } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: db, namespace: shop-data }
spec:
  minAvailable: 1
  selector: { matchLabels: { app: db } }
---
apiVersion: v1
kind: Secret
metadata: { name: redis-auth, namespace: shop-data }
type: Opaque
stringData: { password: demo-redis-9b27e4 }
---
apiVersion: v1
kind: Service
metadata: { name: redis, namespace: shop-data }
spec:
  selector: { app: redis }
  ports: [{ port: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis, namespace: shop-data }
spec:
  replicas: 1
  selector: { matchLabels: { app: redis } }
  template:
    metadata: { labels: { app: redis } }
    spec:
      containers:
        - name: redis
          image: registry.example.com/redis:8
          args: [--save, ""]
          env:
            - { name: REDIS_PASSWORD, valueFrom: { secretKeyRef: { name: redis-auth, key: password } } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: queue-config, namespace: shop-data }
data:
  rabbitmq.conf: "vm_memory_high_watermark.relative = 0.6\n"
---
apiVersion: v1
kind: Service
metadata: { name: queue, namespace: shop-data }
spec:
  clusterIP: None
  selector: { app: queue }
  ports: [{ port: 5672 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: queue, namespace: shop-data }
spec:
  serviceName: queue
  replicas: 1
  selector: { matchLabels: { app: queue } }
  template:
    metadata: { labels: { app: queue } }
    spec:
      containers:
        - name: rabbitmq
          image: registry.example.com/shop-queue:4
          volumeMounts: [{ name: config, mountPath: /etc/rabbitmq }]
      volumes:
        - { name: config, configMap: { name: queue-config } }
