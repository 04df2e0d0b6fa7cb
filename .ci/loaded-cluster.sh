# Sourced by the checks that restart servers under load: three masters, chunkservers and UpgradeLoad clients in a
# temporary directory. The caller sets root, dist and chunkservers.
# shellcheck shell=bash disable=SC2154
scratch=$(mktemp -d "${TMPDIR:-/tmp}/leasefs-${0##*/}.XXXXXX")
cd "$scratch" || exit
export XDG_CONFIG_HOME=$scratch/config
unset LEASEFS_MASTER LEASEFS_CONTEXT LEASEFS_TLS_CERT LEASEFS_TLS_KEY LEASEFS_TLS_CA

finish() {
  local code=$? job
  for job in $(jobs -p); do kill -KILL "$job" || true; done 2>/dev/null
  wait 2>/dev/null
  if ((code == 0)); then
    rm -rf "$scratch"
  else
    grep -hs '' ./*-client.log >&2 || true
    grep -s ' ERROR \|^leasefs:' master*.log cs*.log >&2 || true
    echo "${0##*/}: the data and logs are in $scratch" >&2
  fi
}
trap finish EXIT

new() { "$dist/bin/leasefs" "$@"; }
fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# --- Servers ---

masters=(master1 master2 master3)
declare -A pid address raft

# Unused ports below the range that Linux assigns, so that a server finds its own still free after a restart.
port=$((20000 + RANDOM % 12000))
next_port() {
  while printf -v hex ':%04X ' $((++port)) && grep -qs "$hex" /proc/net/tcp /proc/net/tcp6; do :; done
}
for name in "${masters[@]}" "${chunkservers[@]}" master4; do
  next_port && address[$name]=127.0.0.1:$port
  next_port && raft[$name]=127.0.0.1:$port
done
peers=1=${raft[master1]},2=${raft[master2]},3=${raft[master3]}
export LEASEFS_MASTER=${address[master1]},${address[master2]},${address[master3]}

certs=()
if [[ -z ${LEASEFS_CI_PLAINTEXT:-} ]]; then
  certs=("$scratch/certs")
  new certs init >/dev/null
  new certs issue admin --role admin >/dev/null
  for name in "${masters[@]}"; do new certs issue "$name" --role master >/dev/null; done
  for name in "${chunkservers[@]}"; do new certs issue "$name" --role chunkserver >/dev/null; done
  export LEASEFS_TLS_CERT=${certs[0]}/admin.crt LEASEFS_TLS_KEY=${certs[0]}/admin.key LEASEFS_TLS_CA=${certs[0]}/ca.crt
fi

# These JVMs are too short-lived to gain from the optimizing compiler.
jvm_flags=(-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m)

start() { # distribution, server, more settings
  local settings=(chunkserver --name "$2" --master "$LEASEFS_MASTER")
  [[ $2 != master* ]] || settings=(master --id "${2#master}" ${peers:+--peers "$peers"} --chunk-size 1MiB)
  ((${#certs[@]} == 0)) || settings+=(--tls-cert "certs/$2.crt" --tls-key "certs/$2.key")
  : >"$2.out"
  # The kernel shares processors between sessions. In its own, a starting server does not queue behind the load.
  setsid env -u LEASEFS_MASTER LEASEFS_OPTS="${jvm_flags[*]}" "$1/bin/leasefs" "${settings[@]}" \
    --data "$2" --listen "${address[$2]}" "${@:3}" >"$2.out" 2>>"$2.log" &
  pid[$2]=$!
}

await() { # process, pattern of the last line that it printed
  local deadline=$((SECONDS + 180)) name lines
  # shellcheck disable=SC2053 # it is a pattern
  until mapfile -t lines <"$1.out" && [[ ${lines[*]: -1} == $2 ]]; do
    for name in "${!pid[@]}"; do kill -0 "${pid[$name]}" 2>/dev/null || fail "$name has exited"; done
    ((SECONDS < deadline)) || fail "$1 did not print '$2' in time"
    sleep 0.1
  done
}

await_exit() { # server, exit code
  local code=0
  wait "${pid[$1]}" || code=$?
  unset "pid[$1]"
  ((code == $2)) || fail "$1 exited with $code instead of $2"
}

stop() { # servers
  local name
  for name; do
    kill "${pid[$name]}"
    await_exit "$name" 143
  done
}

# --- Clients ---

declare -A input

compile_client() { # distribution
  # The launcher shows which JDK it has chosen.
  local shown
  shown=$(JDK_JAVA_OPTIONS=-XshowSettings:properties LEASEFS_NO_AOT=1 "$1/bin/leasefs" version 2>&1) || fail "$shown"
  jdk=$(sed -n 's/^ *java\.home = //p' <<<"$shown")
  "$jdk/bin/javac" -J-XX:TieredStopAtLevel=1 -proc:none -cp "$1/lib/*" -d classes \
    "$root/cluster/src/test/java/io/leasefs/cluster/UpgradeLoad.java"
}

start_client() { # distribution, name, number
  local descriptor
  mkfifo "$2.in"
  exec {descriptor}<>"$2.in"
  input[$2]=$descriptor
  : >"$2.out"
  "$jdk/bin/java" "${jvm_flags[@]}" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
    -cp "classes:$(find "$1/lib/" -maxdepth 1 -name '*.jar' | LC_ALL=C sort | paste -sd:)" \
    io.leasefs.cluster.UpgradeLoad "$3" "$LEASEFS_MASTER" "${certs[@]}" <"$2.in" >>"$2.out" 2>"$2.log" &
  pid[$2]=$!
}

tell_clients() { # command of UpgradeLoad; returns when both have carried it out
  local name
  for name in "${!input[@]}"; do
    : >"$name.out"
    echo "$1" >&"${input[$name]}"
  done
  for name in "${!input[@]}"; do await "$name" "$1"; done
}
