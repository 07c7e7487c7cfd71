# The shop: five services, their dependencies, and an Ingress.
apiVersion: v1
kind: ConfigMap
metadata: { name: shop-common, namespace: shop }
data:
  DATABASE_HOST: db.shop-data.svc
  REDIS_HOST: redis.shop-data.svc
  QUEUE_HOST: queue.shop-data.svc
---
apiVersion: v1
kind: Secret
metadata: { name: db-credentials, namespace: shop }
type: Opaque
stringData:
  username: shop
  password: demo-password-6f1d0c
---
apiVersion: v1
kind: Secret
metadata: { name: registry, namespace: shop }
type: kubernetes.io/dockerconfigjson
stringData:
  .dockerconfigjson: '{"auths":{"registry.example.com":{"auth":"c2hvcDpkZW1vLXJlZ2lzdHJ5LTQ0MTc="}}}'
---
apiVersion: shop.example.com/v1
kind: Promotion
metadata: { name: autumn, namespace: shop }
spec: { code: AUTUMN, percentOff: 15 }
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, namespace: shop }
spec:
  template:
    metadata: { labels: { app: migrate } }
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          image: registry.example.com/shop-migrate:12
          envFrom: [{ secretRef: { name: db-credentials } }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: catalog-config, namespace: shop }
data: { LOG_LEVEL: info, SERVICE: catalog }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: catalog, namespace: shop }
imagePullSecrets: [{ name: registry }]
---
apiVersion: v1
kind: Service
metadata: { name: catalog, namespace: shop }
spec:
  selector: { app: catalog }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: catalog, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: catalog } }
  template:
    metadata: { labels: { app: catalog } }
    spec:
      serviceAccountName: catalog
      containers:
        - name: catalog
          image: registry.example.com/shop-catalog:31
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          envFrom:
            - { configMapRef: { name: shop-common } }
            - { configMapRef: { name: catalog-config } }
            - { secretRef: { name: db-credentials } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: cart-config, namespace: shop }
data: { LOG_LEVEL: info, SERVICE: cart }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: cart, namespace: shop }
imagePullSecrets: [{ name: registry }]
---
apiVersion: v1
kind: Service
metadata: { name: cart, namespace: shop }
spec:
  selector: { app: cart }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: cart, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: cart } }
  template:
    metadata: { labels: { app: cart } }
    spec:
      serviceAccountName: cart
      containers:
        - name: cart
          image: registry.example.com/shop-cart:31
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          envFrom:
            - { configMapRef: { name: shop-common } }
            - { configMapRef: { name: cart-config } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: orders-config, namespace: shop }
data: { LOG_LEVEL: info, SERVICE: orders }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: orders, namespace: shop }
imagePullSecrets: [{ name: registry }]
---
apiVersion: v1
kind: Service
metadata: { name: orders, namespace: shop }
spec:
  selector: { app: orders }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: orders, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: orders } }
  template:
    metadata: { labels: { app: orders } }
    spec:
      serviceAccountName: orders
      containers:
        - name: orders
          image: registry.example.com/shop-orders:31
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          envFrom:
            - { configMapRef: { name: shop-common } }
            - { configMapRef: { name: orders-config } }
            - { secretRef: { name: db-credentials } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: payments-config, namespace: shop }
data: { LOG_LEVEL: info, SERVICE: payments }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: payments, namespace: shop }
imagePullSecrets: [{ name: registry }]
---
apiVersion: v1
kind: Service
metadata: { name: payments, namespace: shop }
spec:
  selector: { app: payments }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: payments, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: payments } }
  template:
    metadata: { labels: { app: payments } }
    spec:
      serviceAccountName: payments
      priorityClassName: shop-critical
      containers:
        - name: payments
          image: registry.example.com/shop-payments:31
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          envFrom:
            - { configMapRef: { name: shop-common } }
            - { configMapRef: { name: payments-config } }
            - { secretRef: { name: db-credentials } }
            - { secretRef: { name: payments-keys } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web-config, namespace: shop }
data: { LOG_LEVEL: info, SERVICE: web }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: web, namespace: shop }
imagePullSecrets: [{ name: registry }]
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec:
  type: LoadBalancer
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      serviceAccountName: web
      containers:
        - name: web
          image: registry.example.com/shop-web:31
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          envFrom:
            - { configMapRef: { name: shop-common } }
            - { configMapRef: { name: web-config } }
---
apiVersion: v1
kind: Secret
metadata: { name: payments-keys, namespace: shop }
type: Opaque
stringData: { PROVIDER_KEY: demo-provider-key-c50a71 }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: orders, namespace: shop }
rules: [{ apiGroups: [shop.example.com], resources: [promotions], verbs: [get, list, watch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: orders, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: orders }
subjects: [{ kind: ServiceAccount, name: orders, namespace: shop }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web, namespace: shop }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 3
  maxReplicas: 10
  metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } } }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web, namespace: shop }
spec:
  minAvailable: 2
  selector: { matchLabels: { app: web } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: default-deny, namespace: shop }
spec:
  podSelector: {}
  policyTypes: [Ingress]
---
apiVersion: v1
kind: Secret
metadata: { name: web-tls, namespace: shop }
type: kubernetes.io/tls
data:
  tls.crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCmRlbW8KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
  tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCmRlbW8KLS0tLS1FTkQgUFJJVkFURSBLRVktLS0tLQo=
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, namespace: shop }
spec:
  tls: [{ hosts: [shop.dr.test], secretName: web-tls }]
  rules:
    - host: shop.dr.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
