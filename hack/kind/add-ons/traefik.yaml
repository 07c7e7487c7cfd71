# Traefik as the ingress controller, serving HTTPS at the node's address.
apiVersion: v1
kind: Namespace
metadata: { name: traefik }
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: traefik }
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik, namespace: traefik }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik }
rules:
  - { apiGroups: [""], resources: [configmaps, nodes, secrets, services], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingressclasses, ingresses], verbs: [get, list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: traefik }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: traefik, namespace: traefik }
spec:
  selector: { matchLabels: { app: traefik } }
  template:
    metadata: { labels: { app: traefik } }
    spec:
      serviceAccountName: traefik
      containers:
        - name: traefik
          image: localhost/antipode-kind/traefik:3.7.1
          args:
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --ping
            - --entryPoints.websecure.address=:8443
            - --entryPoints.websecure.http.tls
            - --providers.kubernetesIngress.ingressEndpoint.publishedService=traefik/traefik
          readinessProbe: { httpGet: { path: /ping, port: 8080 }, timeoutSeconds: 5 }
---
apiVersion: v1
kind: Service
metadata: { name: traefik, namespace: traefik }
spec: { type: LoadBalancer, selector: { app: traefik }, ports: [{ port: 443, targetPort: 8443 }] }
