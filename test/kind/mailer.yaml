# Sends its namespace to a stand-in for production, from the moment it starts.
apiVersion: apps/v1
kind: Deployment
metadata: { name: mailer, namespace: shop }
spec:
  replicas: 3
  selector: { matchLabels: { app: mailer } }
  template:
    metadata: { labels: { app: mailer } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: mailer
          image: localhost/antipode-kind/shop:1
          command: [sh, -c, 'while :; do echo "$NAMESPACE" | socat -u - TCP:MAIL_SERVER:30025,connect-timeout=1; sleep 5; done']
          env: [{ name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }]
