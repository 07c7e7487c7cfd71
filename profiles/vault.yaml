# Integrated storage syncs its Raft log before it acknowledges a write, so a snapshot of the volume is a crash image.
# As with etcd, the newest copy must lead. With a Shamir seal, every server starts sealed, and only the holders of the
# keys can change that. No script needs a token. See `vault status -help` and `vault operator unseal -help`.
name: vault
match:
  processes: [vault, bao]
  images: [vault, vault-enterprise, openbao]
startFirst: Quorum
manualStep: unless Vault unseals automatically, run "vault operator unseal" in each Pod with kubectl exec -it
setup: |
  # The configured address may be a Service, or production.
  address=$(setting VAULT_ADDR BAO_ADDR)
  port=$(printf '%s\n' "$address" | sed -n 's|.*:\([0-9][0-9]*\)/*$|\1|p')
  case $address in http:*) schemes='http https' ;; *) schemes='https http' ;; esac
  field() { printf '%s\n' "$state" | sed -n "s/^ *\"$1\": \"*\([^\",]*\).*/\1/p"; }
  connect() {
    client=$(program vault bao)
    for scheme in $schemes; do
      # The exit code 2 means sealed.
      if state=$(VAULT_MAX_RETRIES=0 VAULT_CLIENT_TIMEOUT=10 "$client" status -format=json -tls-skip-verify \
        -address="$scheme://127.0.0.1:${port:-8200}") || [ $? = 2 ]; then return; fi
    done
    exit 1
  }
  unsealed() {
    connect
    [ "$(field initialized)" = true ] || fail 'Vault is not initialized: check that it opens the files on its PVC'
    [ "$(field sealed)" = false ] || fail 'Vault is sealed: unseal it, or check its access to the key service'
  }
# An agent has no storage.
paths: |
  storage() { find "$1" -maxdepth 4 \( -name vault.db -o -path '*/core/_keyring' \) 2>/dev/null || true; }
  each "$MOUNTS" storage | sed 's|/vault.db$||; s|/core/_keyring$||'
health: |
  unsealed
  echo "cluster $(field cluster_id)"
  [ "$(field ha_enabled)" = true ] || exit 0
  if [ "$(field is_self)" = true ]; then echo role primary; else echo role replica; fi
  [ -n "$(field leader_address)" ] || unjoined 'Vault has no active server: unseal a majority of its members'
afterStart: |
  connect
  [ "$(field type)/$(field initialized)/$(field sealed)" != shamir/true/true ] || echo manual
# The ID is stored encrypted, so it shows that the restored data can be decrypted.
fingerprint: |
  unsealed
  echo "1 cluster $(field cluster_id)"
