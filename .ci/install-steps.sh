# The steps of .ci/install-check, which boots the hosts and sources this file.
# shellcheck shell=bash disable=SC2154

all_steps() {
  # A new cluster on data disks.
  step install kill_primary add_user expiring_user add_disk mirror reinstall
  # A cluster, and a directory leasefs-cluster, from the previous release.
  step install_previous upgrade move_master go_back finalize renew lose_two_masters lose_all_masters
  step replace_running_host replace_dead_host
}

step() {
  local name
  for name; do
    say "step $name"
    "step_$name"
  done
}

# --- running commands on the hosts ---

on() { # host, script: runs it in a login, and keeps its output in $scratch/out
  printf '%s\ncd work\n%s\n' "$(declare -f refused send processes retry)" "$2" >"$scratch/$1/home/ops/script"
  ip netns exec desk chroot --userspec ops:ops "$scratch/desk" \
    env -i ssh -n "$1" timeout 30m bash -euxo pipefail script | tee "$scratch/out"
}

commands() { # page, heading: prints the commands below it, and fails if there are none
  awk -v heading="$2" '/^ *```/ { kind = kind ? "" : $1; next }
    kind { if (on && (kind == "```bash" || sub(/^ *\$ /, ""))) print; next }
    sub(/^#+ /, "") { on = $0 == heading }' "$ci/../docs/$1.md" | grep .
}

page() { # page, heading, [sed script that adapts the commands], [host]
  local script
  say "$1.md: $2"
  script=$(commands "$1" "$2" | sed -E "${3:-}")
  on "${4:-desk}" "$script"
}

# These three are for the scripts of "on".
refused() { # expected message, command
  local output
  if output=$("${@:2}" 2>&1); then return 1; fi
  [[ $output == *"$1"* ]]
}
send() { tar -chC "leasefs-cluster/hosts/$1" . | ssh "$1" sudo leasefs-setup "${@:2}"; }
processes() { ssh "$1" systemctl show --value -p MainPID leasefs@{master,chunkserver,s3} | xargs; }

# --- a user who writes through a mount: to one file that stays open, and to a new file in each round ---

write_until_stopped() {
  local round=0
  exec 3>files/user/etl/"$1"/all
  until [[ -e stop ]]; do
    echo $((++round)) >&3
    echo $round | dd of=files/user/etl/"$1"/$round conv=fsync status=none
    sync files/user/etl/"$1"/all
    echo $round >>rounds
    sleep 1
  done
}

start_writer() {
  on client "$(declare -f write_until_stopped)"'
    export -f write_until_stopped
    rm -f stop rounds result
    mkdir -p files
    mountpoint -q files || LEASEFS_OPTS=-XX:TieredStopAtLevel=1 leasefs mount files --daemon
    basename $(mktemp -d files/user/etl/XXXXXX) >directory
    (set +e; bash -eo pipefail -c "write_until_stopped $(<directory)"; echo $? >result) &>writer.log &
    retry test -s rounds'
}

check_writer() { # Another client reads the files, so that no cache can hide a loss.
  on client '
    retry grep -qx $(($(wc -l <rounds) + 2)) rounds || { cat writer.log; false; }
    touch stop
    retry test -s result
    cat writer.log
    [[ $(<result) == 0 ]]
    set +x
    leasefs cat $(sed "s|^|/user/etl/$(<directory)/|" rounds) /user/etl/$(<directory)/all | cmp - <(cat rounds rounds)
    echo "the writer saw no error in $(wc -l <rounds) rounds"'
}

# --- the steps ---

step_install() {
  on desk 'sudo apt-get install -y ./leasefs.deb; ls /opt/leasefs/lib/aot/{short,data,service}.aot'
  mkdir -p "$scratch/caches/leasefs"
  cp -aT "$scratch/desk/opt/leasefs/lib/aot" "$scratch/caches/leasefs/aot+opt+leasefs"
  page operating/install "Use data disks"
  page operating/install "Install the cluster"
  ls "$scratch"/fs{1,2,3}/{disk1,disk2,meta}/leasefs/VERSION
  [[ -z $(find "$scratch"/fs[123]/var/lib/leasefs -type f) ]]
  page operating/install "Store a file"
  grep -c '^hello$' "$scratch/out" | grep -x 3

  say "the listening ports are those of the page"
  ip netns exec fs1 ss -Hltn 'sport != 22' | awk '{ sub(/.*:/, "", $4); print $4 }' | sort -u |
    diff - <(awk -F '|' '/^\| 9/ { print $2 }' "$ci/../docs/reference/deployment.md" | grep -oE '[0-9]+' | sort)

  say "start-up caches, private buckets, backups and the mount helpers"
  on fs1 'sudo grep -q service.aot /proc/$(systemctl show --value -p MainPID leasefs@chunkserver)/maps'
  on desk '
    curl -f --cacert $PWD/leasefs-cluster/ca/ca.crt -s -o /dev/null -w "%{http_code}\n" https://fs2:9801/
    source leasefs-cluster/s3.env
    curl -fsS --cacert $AWS_CA_BUNDLE --aws-sigv4 aws:amz:us-east-1:s3 -u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY \
      -H x-amz-content-sha256:UNSIGNED-PAYLOAD -X PUT https://fs3:9000/private
    [[ $(leasefs stat -c %a /private) == 700 ]]
    keys=$PWD/leasefs-cluster/admin
    sudo mount -t fuse.leasefs leasefs /mnt \
      -o master=fs1:9800,master=fs2:9800,master=fs3:9800,tls-ca=$keys/ca.crt,tls-cert=$keys/admin.crt,tls-key=$keys/admin.key
    sudo cp /usr/bin/bash /mnt
    sudo umount /mnt'
  retry compgen -G "$scratch/fs?/backups/leasefs/*.backup"
}

step_kill_primary() {
  page reference/deployment "Kill a primary"
  grep -q '^gap ' "$scratch/out"
  on desk 'leasefs wait --for healthy --timeout 5m'
}

step_add_user() {
  page operating/security "Add a user"
  on desk 'scp leasefs.deb leasefs-cluster/users/etl.context client:work'
  on client 'sudo apt-get install -y ./leasefs.deb'
  page operating/security "Connect as a user" "" client
  grep -x 'etl role=user groups=data' "$scratch/out"
  on client 'leasefs context ls | grep fs1:9800,fs2:9800,fs3:9800'
}

step_mirror() { # Both contexts name the one cluster.
  on desk '
    echo mirrored | leasefs put -p - /site-a/file
    leasefs context export | tee main.context >dr.context'
  page operating/mirror "With systemd" 's|main:/data|main:/site-a|; s|dr:/data|dr:/site-b|'
  on desk '
    unit() { systemctl show --value -p "$1" leasefs-mirror@data; }
    unit_has() { [[ $(unit "$1") == "$2" ]]; }
    has_arrived() { [[ $(leasefs cat "$1") == "$2" ]] || { sleep 3; false; }; }
    retry has_arrived /site-b/file mirrored
    [[ $(stat -c %U "/proc/$(unit MainPID)") == leasefs ]]
    sudo journalctl -u leasefs-mirror@data | grep "round 1: sent"

    sudo systemctl stop leasefs-mirror@data
    unit_has Result success
    sudo sed -i "s/--every 1m/--every 5s/" /etc/leasefs/mirror-data.env
    sudo systemctl start leasefs-mirror@data
    leasefs mirror switch /site-a /site-b
    echo switched | leasefs put - /site-b/second
    retry has_arrived /site-a/second switched

    sudo systemctl kill --signal KILL leasefs-mirror@data
    echo restarted | leasefs put - /site-b/third
    retry has_arrived /site-a/third restarted
    unit_has NRestarts 1
    leasefs mirror verify /site-b /site-a

    leasefs mirror end /site-a /site-b --yes
    retry unit_has ActiveState failed
    unit_has NRestarts 1
    sudo systemctl disable leasefs-mirror@data'
}

step_expiring_user() {
  on desk '
    as_guest() { LEASEFS_TLS_CERT=guest/guest.crt LEASEFS_TLS_KEY=guest/guest.key LEASEFS_TLS_CA=guest/ca.crt leasefs "$@"; }
    leasefs certs issue guest --days 20 --dir leasefs-cluster/ca --out guest
    as_guest whoami
    leasefs doctor | grep "warning: client guest: the certificate expires"
    curl -fsS --cacert guest/ca.crt --cert guest/guest.crt --key guest/guest.key https://fs{1,2,3}:9801/metrics |
      grep "^leasefs_tls_client_certificate_expiry_seconds.*guest"
    leasefs certs renew guest/guest.crt --dir leasefs-cluster/ca
    as_guest whoami
    leasefs doctor | grep -E "^certificates +ok"'
}

step_add_disk() {
  start_writer
  on desk 'leasefs init -q fs2 --disk /absent/leasefs; refused "/absent does not exist" send fs2'
  page reference/deployment "Add a disk"
  grep -E '/disk3/leasefs +ok' "$scratch/out"
  check_writer
}

step_reinstall() { # A purged host returns with its data, and without the service that was disabled.
  start_writer
  on desk '
    ssh fs1 sudo systemctl disable --now leasefs@s3
    ssh fs1 sudo apt-get purge -y leasefs
    [[ $(processes fs1) == "0 0 0" ]]
    ssh fs1 test ! -e /opt/leasefs
    ssh fs1 sudo test -d /meta/leasefs/log
    ssh fs1 sudo apt-get install -y ./leasefs.deb
    send fs1 | grep -x "enabled and started: leasefs@master leasefs@chunkserver"
    leasefs wait --for nodes=3 --timeout 2m
    leasefs wait --for healthy --timeout 5m
    [[ $(leasefs disk ls cs1 | grep -c " ok ") == 3 ]]
    leasefs cat /bash | cmp - /usr/bin/bash
    leasefs doctor'
  check_writer
}

step_install_previous() {
  on client 'fusermount3 -u files; rm -r ~/.config/leasefs'
  on desk '
    for host in fs1 fs2 fs3; do
      ssh $host "sudo apt-get purge -y leasefs && sudo rm -rf /{etc,disk?,meta,backups}/leasefs /var/lib/leasefs{,-state}"
    done
    rm -r leasefs-cluster ~/.config/leasefs
    dpkg-deb -x previous.deb previous
    LEASEFS_NO_AOT=1 previous/opt/leasefs/bin/leasefs init fs1 fs2 fs3
    for host in fs1 fs2 fs3; do
      scp previous.deb $host:
      ssh $host sudo apt-get install -y ./previous.deb
      send $host
    done
    leasefs wait --for nodes=3 --timeout 5m
    leasefs put -p /usr/bin/bash /data/bash
    cp -a leasefs-cluster as-released
    leasefs init -q
    diff -r -x master.init.env as-released leasefs-cluster'
  step_add_user
}

expect_new_servers() { # how many masters and chunkservers support feature level 5
  on desk "[[ \$({ leasefs node ls; leasefs masters ls -o wide; } | grep -c 'up to level 5') == $1 ]]"
}

step_upgrade() {
  start_writer
  on desk 'processes fs2 >processes'
  page operating/upgrade "Upgrade the servers"
  grep "until you restart them" "$scratch/out"
  on desk 'processes fs2 | cmp - processes'
  page reference/deployment "Restart all servers"
  expect_new_servers 6
  check_writer
}

step_move_master() {
  start_writer
  page reference/deployment "Move a master's directory"
  [[ -z $(ls "$scratch/fs1/var/lib/leasefs/master") ]]
  check_writer
}

step_go_back() {
  start_writer
  page operating/upgrade "Go back"
  say "a running console outlives its jars"
  on desk 'curl -fsS --cacert leasefs-cluster/ca/ca.crt -o /dev/null https://fs2:9801/'
  page reference/deployment "Restart all servers"
  expect_new_servers 0
  [[ -z $(ls "$scratch/fs1/var/lib/leasefs/master") ]]
  check_writer
}

step_finalize() {
  start_writer
  on desk 'rm -f before-upgrade.backup'
  page operating/upgrade "Upgrade the servers"
  on desk '
    ssh fs2 sudo systemctl restart leasefs@master
    leasefs wait --for healthy --timeout 5m
    refused "too old" leasefs upgrade finalize'
  page reference/deployment "Restart all servers"
  page operating/upgrade Finalize
  on desk 'leasefs status | grep "^features level 5"'
  check_writer
}

serves_certificate() { # port of fs1, name
  [[ $(ip netns exec desk openssl s_client -connect "192.0.2.1:$1" 2>/dev/null </dev/null) == \
    *"$(<"$scratch/desk/home/ops/work/leasefs-cluster/hosts/fs1/tls/$2.crt")"* ]]
}

step_renew() {
  local option before file ca=$scratch/desk/home/ops/work/leasefs-cluster/ca/ca
  start_writer
  on desk '
    ssh fs2 sudo systemctl disable --now leasefs@s3
    ssh fs3 sudo systemctl stop leasefs@s3
    echo "scrub.every: 2h" | ssh fs2 sudo tee -a /etc/leasefs/chunkserver.conf
    for host in fs1 fs2 fs3; do processes $host; done >processes'
  openssl x509 -in "$ca.crt" -key "$ca.key" -days 20 -out "$scratch/short.crt"
  cp "$scratch/short.crt" "$ca.crt"
  for option in --renew --renew-ca; do
    before=$(<"$scratch/fs1/etc/leasefs/tls/cs1.crt")
    page operating/security "Renew the certificates" "s/--renew/$option/"
    [[ $(<"$scratch/fs1/etc/leasefs/tls/cs1.crt") != "$before" ]]
    retry serves_certificate 9801 master1
    retry serves_certificate 9811 cs1
    retry serves_certificate 9000 s3
    on desk 'scp leasefs-cluster/users/etl.context client:work'
    page operating/security "Renew a user's certificate" "" client
    [[ $option != --renew ]] || on desk '{ leasefs doctor || true; } | grep -i "expires"'
  done
  for file in "$scratch"/{client/home/ops/.config/leasefs/etl.tls,fs2/etc/leasefs/tls}/*.crt; do
    openssl x509 -checkend $((360 * 86400)) -in "$file"
  done
  on desk '
    leasefs doctor >report
    if grep -i "expires" report; then false; fi
    for host in fs1 fs2 fs3; do processes $host; done | cmp - processes'
  grep -x "scrub.every: 2h" "$scratch/fs2/etc/leasefs/chunkserver.conf"
  check_writer
}

lose_masters() { # hosts: restarts their masters with empty directories, which must not make a new cluster
  local host
  for host; do on "$host" 'sudo systemctl stop leasefs@master'; done
  for host; do
    on "$host" '
      sudo find $(sudo sed -n "s/^data: //p" /etc/leasefs/master.conf) -mindepth 1 -delete
      sudo systemctl start leasefs@master'
  done
}

resume_service() {
  page reference/deployment "Resume service"
  on desk '
    [[ $(leasefs masters ls | grep -cE " (leader|follower) ") == 3 ]]
    leasefs cat /data/bash | cmp - /usr/bin/bash
    leasefs cat /last | grep -x last'
}

step_lose_two_masters() {
  on client 'fusermount3 -u files'
  on desk 'leasefs masters transfer-leader 3; echo last | leasefs put - /last'
  lose_masters fs1 fs2
  page reference/deployment "If one master has its directory"
  resume_service
}

step_lose_all_masters() {
  local host
  on desk 'leasefs masters backup restore.backup'
  lose_masters fs1 fs2 fs3
  on fs3 'retry sudo journalctl -q -u leasefs@master --grep "will not begin a new cluster"'
  on desk 'refused "was not reached" leasefs wait --for leader --timeout 10s'
  # New machines do not remember the cluster, but the chunkservers do.
  on desk 'for host in fs1 fs2 fs3; do
      ssh $host "sudo systemctl stop leasefs@master && sudo rm /var/lib/leasefs-state/master /etc/leasefs/master.conf"
    done
    for host in fs1 fs2 fs3; do send $host; done'
  for host in fs1 fs2 fs3; do
    on $host 'retry sudo journalctl -q -u leasefs@master --grep "9811 belongs to a cluster"'
  done
  on desk 'refused "was not reached" leasefs wait --for leader --timeout 10s'
  page reference/deployment "If no master has its directory"
  resume_service
}

step_replace_running_host() {
  start_writer
  on desk '
    refused "cs3 is still in the cluster" leasefs init --remove fs3
    refused "is still running" leasefs node rm cs3 --yes'
  page operating/install "Add a host"
  page reference/deployment "Add a master"
  page reference/deployment "Remove a host"
  page reference/deployment "Distribute the list of masters"
  grep -cxE "scrub.every: 2h|master: fs1:9800,fs2:9800,fs4:9800" "$scratch/fs2/etc/leasefs/chunkserver.conf" | grep -x 2
  page reference/deployment "Restart all servers"
  check_writer
}

step_replace_dead_host() {
  start_writer
  on desk 'leasefs masters transfer-leader 1'
  ip link set fs1 down
  echo 1 >"$cgroup/fs1/cgroup.kill"
  page operating/install "Add a host" s/4/5/g
  page reference/deployment "Add a master" s/4/5/g
  page reference/deployment "Remove a host" '/ssh|sleep/d; s/3/1/g'
  page reference/deployment "Distribute the list of masters"
  page reference/deployment "Restart all servers"
  on desk '
    leasefs context ls | grep " fs2:9800,fs4:9800,fs5:9800"
    leasefs masters transfer-leader 5
    leasefs wait --for healthy --timeout 5m
    [[ $(processes fs2) == *" 0" ]]
    ssh fs2 sudo systemctl start leasefs@s3
    source leasefs-cluster/s3.env
    retry curl -fsS --cacert $AWS_CA_BUNDLE --aws-sigv4 aws:amz:us-east-1:s3 -u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY \
      -H x-amz-content-sha256:UNSIGNED-PAYLOAD -o bash $AWS_ENDPOINT_URL/data/bash
    cmp bash /usr/bin/bash
    leasefs doctor'
  check_writer
  on desk 'leasefs fsck'
}
