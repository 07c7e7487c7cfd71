apiVersion: v1
kind: Namespace
metadata: { name: certificates }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: self, namespace: certificates }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: root, namespace: certificates }
spec: { isCA: true, commonName: root, secretName: root, issuerRef: { name: self } }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: root, namespace: certificates }
spec: { ca: { secretName: root } }
