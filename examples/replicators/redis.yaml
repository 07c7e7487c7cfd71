# Redis with a Job replicator. Apply this in both regions, outside the protected namespaces. Then create a Secret in each
# with the same password and the address of the other region's Service:
#   kubectl -n queue create secret generic queue --from-literal=REDISCLI_AUTH=PASSWORD --from-literal=PEER=ADDRESS
# In the scenario: replicators: [{ name: queue, job: { template: queue/queue-mirror } }]
apiVersion: v1
kind: Namespace
metadata: { name: queue }
---
# Add your cloud's annotation for an internal load balancer: this traffic is not encrypted.
apiVersion: v1
kind: Service
metadata: { name: queue, namespace: queue }
spec: { type: LoadBalancer, selector: { app: queue }, ports: [{ port: 6379 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: queue, namespace: queue }
spec:
  serviceName: queue
  selector: { matchLabels: { app: queue } }
  template:
    metadata: { labels: { app: queue } }
    spec:
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, --dir, /data, --appendonly, "yes", --requirepass, $(REDISCLI_AUTH), --masterauth, $(REDISCLI_AUTH)]
          envFrom: [{ secretRef: { name: queue } }]
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: PodTemplate
metadata:
  name: queue-mirror
  namespace: queue
  labels: { antipode.dev/replicator: queue }
template:
  spec:
    containers:
      - name: replicator
        image: redis:7
        envFrom: [{ secretRef: { name: queue } }]
        command: [sh, -c]
        args:
          - |
            field() { echo "$ANTIPODE_REQUEST" | sed -n "s/.*\"$1\":\"\{0,1\}\([^\",}]*\).*/\1/p"; }
            redis() { timeout 5 redis-cli -h "${host:-queue}" "$@"; }
            info() { redis info replication | tr -d '\r' | sed -n "s/^$1://p"; }
            answer() { echo "{\"state\":\"$1\"$2}" >/dev/termination-log; exit; }
            # Waits up to five seconds until this server has received the stream up to an offset.
            reaches() {
              for _ in 1 2 3 4 5; do [ "$(info master_repl_offset)" -ge "$1" ] && return; sleep 1; done
              false
            }

            verb=$(field verb) epoch=$(field epoch) token=$(field token)
            case $(info role) in
              master) role=Primary ;;
              slave) role=Replica ;;
              *) answer Working ',"message":"Redis does not respond"' ;;
            esac
            last=$(redis get antipode:epoch)
            case $verb in prepare | demote | promote)
              [ "$epoch" -ge "${last:-0}" ] || answer Refused ',"message":"a later move has promoted it"'
            esac

            case $verb in
              status)
                # A new server calls itself a master, and Antipode does not overwrite a primary.
                [ "$role" = Primary ] && ! redis info keyspace | grep -q '^db' && [ "$(redis dbsize)" = 0 ] && role=None
                offset=$(host=$PEER; info master_repl_offset)
                [ -n "$offset" ] && [ "$(info master_link_status)" = up ] && reaches "$offset" &&
                  answer Done ',"role":"Replica","lagSeconds":0'
                answer Done ",\"role\":\"$role\"" ;;
              prepare | verify)
                [ "$verb" = prepare ] && redis replicaof "$PEER" 6379
                for _ in 1 2 3 4 5 6 7 8 9 10; do
                  [ "$(info master_link_status)" = up ] && answer Done ',"role":"Replica"'
                  sleep 1
                done
                answer Working ',"message":"the link to the primary is down"' ;;
              demote)
                # No primary has this many replicas, so it refuses writes.
                [ "$(redis config set min-replicas-to-write 1000)" = OK ] || answer Working
                answer Done ",\"role\":\"None\",\"token\":\"$(info master_repl_offset)\"" ;;
              promote)
                [ "$role" = Primary ] || reaches "${token:-0}" || answer Working ',"message":"catching up"'
                redis replicaof no one
                redis config set min-replicas-to-write 0
                [ "$(redis set antipode:epoch "$epoch")" = OK ] || answer Working
                answer Done ',"role":"Primary"' ;;
            esac
