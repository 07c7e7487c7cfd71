name: etcd
match:
  processes: [etcd]
  images: [etcd]
  ports: [2379]
setup: |
  flags=$(for pid in $(pids etcd); do tr '\0' '\n' <"/proc/$pid/cmdline"; done)
  # option FLAG VARIABLE: prints a setting of the server
  option() { printf '%s\n' "$flags" | sed -n -e "s/^--$1=//p" -e "/^--$1\$/{n;p;}" | grep . || setting "$2"; }
  url=$(option listen-client-urls ETCD_LISTEN_CLIENT_URLS | sed 's/,.*//; s/0\.0\.0\.0/127.0.0.1/')
  export ETCDCTL_API=3 ETCDCTL_ENDPOINTS="${url:-http://127.0.0.1:2379}" ETCDCTL_COMMAND_TIMEOUT=20s
  case $url in https:*)
    export ETCDCTL_INSECURE_TRANSPORT=false ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
    export ETCDCTL_CERT="${ETCDCTL_CERT:-$(option cert-file ETCD_CERT_FILE)}" ETCDCTL_KEY="${ETCDCTL_KEY:-$(option key-file ETCD_KEY_FILE)}"
  esac
  password=$(setting ETCD_ROOT_PASSWORD)
  [ -z "$password" ] || export ETCDCTL_USER="root:$password"
# The read needs a quorum.
fingerprint: |
  fields=$(etcdctl get '' --prefix --keys-only --limit=1 --write-out=fields)
  printf '%s\n' "$fields" | sed -n -e 's/^"Revision" : \(.*\)/\1 Revision/p' -e 's/^"Count" : \(.*\)/\1 Count/p'
check: |
  etcdctl endpoint hashkv
  alarms=$(etcdctl alarm list)
  [ -z "$alarms" ] || fail "$alarms"
# The official image has no shell.
withoutShell:
  fingerprint: [etcdctl, get, "\x01", --from-key, --keys-only, --limit=1, --write-out=fields]
  fields: [Revision, Count]
  check: [etcdctl, endpoint, hashkv]
