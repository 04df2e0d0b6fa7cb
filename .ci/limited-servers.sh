# Sourced by the checks that run servers with little memory, in a temporary directory. The caller sets dist, and limited
# to a pattern for the names of the processes that each get a cgroup of 512 MiB.
# shellcheck shell=bash disable=SC2154
PATH=$(realpath "${dist:-$(dirname "${BASH_SOURCE[0]}")/../cluster/target/dist}")/bin:$PATH
groups=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/leasefs-$$
scratch=$(mktemp -d "${TMPDIR:-/tmp}/leasefs-${0##*/}.XXXXXX")
declare -A pids=()
mounts=()
secret=secret$SRANDOM
cd "$scratch" || exit
unset LEASEFS_OPTS LEASEFS_MASTER LEASEFS_CONTEXT
export XDG_CONFIG_HOME=$scratch LEASEFS_TIMEOUT=3m

say() { echo "${0##*/}: [$SECONDS s] $*"; }
fail() {
  say "FAILED: $*" >&2
  exit 1
}

finish() {
  local code=$? name
  set +e
  for name in "${!pids[@]}"; do
    ((code == 0)) || tail -v -n 8 "$name.log"
    kill -KILL "${pids[$name]}"
  done 2>/dev/null
  wait "${pids[@]}" 2>/dev/null
  for name in "${!pids[@]}"; do [[ ! -d $groups-$name ]] || rmdir "$groups-$name"; done
  for name in "${mounts[@]}"; do umount -l "$name"; done
  rm -rf --one-file-system "$scratch"
  exit "$code"
}
trap finish EXIT

launch() { # name, arguments of leasefs
  # shellcheck disable=SC2053 # it is a pattern
  if [[ $1 == $limited ]]; then
    mkdir "$groups-$1" || fail "cannot create a memory cgroup"
    echo 512M >"$groups-$1/memory.limit_in_bytes"
  fi
  (
    [[ ! -d $groups-$1 ]] || echo "$BASHPID" >"$groups-$1/cgroup.procs"
    exec leasefs "${@:2}"
  ) >"$1.log" 2>&1 &
  pids[$1]=$!
}

logged() { # name, pattern; prints its first match
  until grep -soPm 1 "$2" "$1.log"; do
    kill -0 "${pids[$1]}" && ((SECONDS < 900)) || fail "$1 did not start"
    sleep 0.5
  done
}

s3() { # access key, arguments of curl
  curl -fsS --no-progress-meter --noproxy '*' --max-time 600 --fail-early \
    --aws-sigv4 aws:amz:us-east-1:s3 --user "$1:$secret" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}"
}
