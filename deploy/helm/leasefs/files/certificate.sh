#!/usr/bin/env bash
# Issues a pod's certificate into /tls, from the CA in a mounted Secret. Keeps a copy of the CA in use in /tmp/ca.
#
#   certificate.sh once|watch ARGUMENTS...      the arguments are those of "leasefs certs issue"
#
# It must also work in the image of the previous release.
set -u
cd /tmp || exit
arguments=("${@:2}")
# A kubelet normally delivers a changed Secret within 90 s.
delivery_seconds=150

read_secret() { # The kubelet replaces ..data as a whole, so the two files belong together.
  local secret=/ca
  [[ ! -e /renewed-ca/ca.crt ]] || secret=/renewed-ca
  mkdir -p next && (cd -P "$secret/..data" && install -m 600 ca.crt ca.key /tmp/next)
}

trust() { sed -s '$G' "$@" >/tls/ca.new && mv /tls/ca.new /tls/ca.crt; }
issue() { leasefs certs issue --dir=next --out="$1" --days=3650 -f "${arguments[@]}"; }
finish() { trust next/ca.crt && cp -rT next ca; }
unchanged() { [[ $(<"next/$1") == "$(<"ca/$1")" ]]; }

renew() {
  if unchanged ca.key; then
    issue /tls
  else
    # Every pod must trust a new key before any uses it, and the old key until none does.
    issue trial >/dev/null && echo "the CA has a new key; using it in $delivery_seconds s" &&
      trust next/ca.crt ca/ca.crt && sleep $delivery_seconds && issue /tls && sleep $delivery_seconds
  fi && finish
}

if [[ $1 == once ]]; then
  read_secret && issue /tls && finish
else
  while sleep 10; do
    if read_secret && ! unchanged ca.crt && ! renew; then
      echo "the certificate is not renewed; correct the CA's Secret" >&2
      sleep 60
    fi
  done
fi
