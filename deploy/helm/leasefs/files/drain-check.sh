#!/usr/bin/env bash
# Fails if a chunkserver with a number above REPLICAS is not drained.
#
#   drain-check.sh REPLICAS NEXT_HOST NEXT_POD
#
# The last two describe the first such server. NEXT_POD is "exists" if Helm has seen its pod.
set -u
replicas=$1

if ! nodes=$(leasefs node ls --timeout 30s); then
  # A cluster that is down must accept the change that repairs it.
  if [[ $3 != exists ]] && ! getent hosts "$2" >/dev/null; then exit 0; fi
  echo "chunkserver.replicas=$replicas would remove cs$((replicas + 1)), and no master says that it is drained:" \
    "keep the present number until the masters answer"
  exit 1
fi

code=0
while read -r name state _; do
  if [[ $name =~ ^cs([1-9][0-9]*)$ && ${BASH_REMATCH[1]} -gt $replicas && $state != drained ]]; then
    echo "chunkserver.replicas=$replicas would remove $name, which is not drained:" \
      "run 'leasefs node drain $name --wait' first, or raise the number"
    code=1
  fi
done <<<"$nodes"
exit $code
