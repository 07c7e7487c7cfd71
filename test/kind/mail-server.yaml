# A stand-in for production, which logs what it receives.
apiVersion: v1
kind: Pod
metadata: { name: mail, namespace: default, labels: { app: mail } }
spec:
  containers:
    - name: mail
      image: localhost/antipode-kind/shop:1
      command: [socat, -u, 'TCP-LISTEN:2525,reuseaddr,fork', '-']
---
apiVersion: v1
kind: Service
metadata: { name: mail, namespace: default }
spec: { type: NodePort, selector: { app: mail }, ports: [{ port: 2525, nodePort: 30025 }] }
