# shellcheck shell=bash
# What the disk of a former member opens.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

# keep_keys SERVER: copies its keys, which must open everything, to /mnt/old on all machines.
keep_keys() {
  local way
  rm -rf "$work/machines/old"
  install -d -m 700 "$work/machines/old"
  cp "$work/machines/$1"/var/lib/{rale/tls/*,postgresql/rale/client.key} "$work/machines/old"
  cp "$work/machines/old"/{pg-main-*-,}client.crt
  logged witness rale-certificates user /mnt/old rale_main
  # shellcheck disable=SC2086 # a function and its argument
  for way in "${old_ways[@]}"; do within 30 $way; done
}

old_ways=('old_user_reads client' 'old_user_reads rale_main' 'old_user_replicates client' 'old_user_replicates rale_main')

old_user_reads() {
  at witness ralectrl --server 10.0.0.3 --tls-ca-file /mnt/old/ca.crt --tls-cert-file "/mnt/old/$1.crt" --tls-key-file "/mnt/old/$1.key" \
    GET pg/main/primary
}

old_user_replicates() {
  at "$(primary)" psql -XwAtc IDENTIFY_SYSTEM \
    "host=${address[$(primary)]} user=rale_main replication=true sslmode=require sslcert=/mnt/old/$1.crt sslkey=/mnt/old/$1.key"
}

kept_keys_open_nothing() {
  local way
  # shellcheck disable=SC2086 # a function and its argument
  for way in "${old_ways[@]}"; do refused 'certificate\|unknown ca' $way; done
  refused 'certificate' at witness ralectrl --server 10.0.0.3 --tls-ca-file /mnt/old/ca.crt --tls-{cert-file=/mnt/old/node.crt,key-file=/mnt/old/node.key} STATUS
  ! grep -qFf "$work/machines/old/secret" "$work"/machines/{pg1,pg2,witness}/var/lib/rale/tls/secret || fail 'the old secret is still accepted'
  say 'the old keys open neither the store nor PostgreSQL'
}

# The client of the inserts still has the first ca.crt.
rotate() {
  local before
  before=$(at witness ralectrl GET pg/main/primary)
  keep_keys pg1
  place['any member']=witness
  runbook 'Rotate credentials'
  healthy
  kept_keys_open_nothing
  protected
  [[ $(at witness ralectrl GET pg/main/primary) == "$before" ]] || fail 'the rotation has cost the primary its lock'
}
