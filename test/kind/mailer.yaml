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
          command: [sh, -c, 'while :; do echo "$(cat $FILE)" | socat -u - TCP:MAIL_SERVER:30025,connect-timeout=1; sleep 5; done']
          # In a DR test, the downward API reports the original namespace.
          env: [{ name: FILE, value: /var/run/secrets/kubernetes.io/serviceaccount/namespace }]
