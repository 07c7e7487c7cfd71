# An application that needs every add-on. It knows nothing about Antipode.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: login }
spec:
  refreshInterval: 1h
  secretStoreRef: { kind: ClusterSecretStore, name: company }
  target:
    template:
      type: kubernetes.io/basic-auth
      data: { username: app, password: "{{ .password }}" }
  data: [{ secretKey: password, remoteRef: { key: database } }]
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: { name: db }
spec:
  instances: 2
  imageName: localhost/antipode-kind/postgresql:15
  storage: { size: 1Gi }
  resources: { requests: { cpu: 50m } }
  bootstrap:
    initdb:
      database: app
      owner: app
      secret: { name: login }
      postInitApplicationSQL:
        - CREATE TABLE orders (item text, at timestamptz DEFAULT now())
        - GRANT ALL ON orders TO app
        - INSERT INTO orders VALUES ('sample')
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/antipode-kind/shop:1
          command: [web]
          env:
            - { name: PGHOST, value: db-rw }
            - { name: PGUSER, value: app }
            - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: login, key: password } } }
          resources: { requests: { cpu: 50m } }
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 5, timeoutSeconds: 5 }
---
# The node port is for the region's probe.
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080, nodePort: 30080 }] }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: web }
spec: { dnsNames: [store.dr.test], secretName: web-tls, issuerRef: { kind: ClusterIssuer, name: company } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: traefik
  tls: [{ hosts: [store.dr.test], secretName: web-tls }]
  rules:
    - host: store.dr.test
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { name: http } } } }]
