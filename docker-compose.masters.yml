# Three masters instead of one:
#
#   docker compose -f docker-compose.yml -f docker-compose.masters.yml up -d
#   bin/leasefs -m 127.0.0.1:9800,127.0.0.1:9804,127.0.0.1:9806 masters ls
#
# If the volumes already hold a cluster with one master, finish with:
#
#   docker compose exec master leasefs masters add 2=master2:9803 3=master3:9803

x-master: &master
  image: ${LEASEFS_IMAGE:-leasefs:latest}
  pull_policy: never
  environment: &environment
    LEASEFS_DATA: /data
    LEASEFS_MASTER: &masters master:9800,master2:9800,master3:9800
    LEASEFS_PEERS: 1=master:9803,2=master2:9803,3=master3:9803
    LEASEFS_LISTEN_RAFT: 0.0.0.0:9803
    LEASEFS_CONSOLE_ACCESS: ${LEASEFS_CONSOLE_ACCESS:-read}
    LEASEFS_LEASE_TTL: ${LEASEFS_LEASE_TTL:-10s}
    LEASEFS_ALLOW_FAULTS: ${LEASEFS_ALLOW_FAULTS:-false}
    LEASEFS_PUBLISHED_ON: ${LEASEFS_HOST:-127.0.0.1}
    LEASEFS_INSECURE: ${LEASEFS_INSECURE:-false}
    # Netty unpacks its native transport; /tmp is mounted noexec.
    LEASEFS_OPTS: ${LEASEFS_OPTS:--XX:ErgoHeapSizeLimit=512m} -Dio.netty.native.workdir=/run/leasefs
  read_only: true
  tmpfs:
    - /tmp:size=64m,mode=1777
    - /run/leasefs:exec,size=16m,mode=1777
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 20s
  healthcheck:
    test: ["CMD", "/opt/leasefs/bin/leasefs-health", "9801"]
    interval: 2s
    timeout: 5s
    retries: 15
    start_period: 20s

services:
  master:
    environment:
      <<: *environment
      LEASEFS_ADVERTISE_ADMIN: ${LEASEFS_HOST:-127.0.0.1}:9801

  master2:
    <<: *master
    depends_on: [master]
    command:
      - master
      - --id=2
      - --listen=0.0.0.0:9800
      - --advertise=master2:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9804
      - --admin=0.0.0.0:9801
      - --advertise-admin=${LEASEFS_HOST:-127.0.0.1}:9805
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9804:9802", "${LEASEFS_HOST:-127.0.0.1}:9805:9801"]
    volumes: ["master2:/data"]

  master3:
    <<: *master
    depends_on: [master]
    command:
      - master
      - --id=3
      - --listen=0.0.0.0:9800
      - --advertise=master3:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9806
      - --admin=0.0.0.0:9801
      - --advertise-admin=${LEASEFS_HOST:-127.0.0.1}:9807
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9806:9802", "${LEASEFS_HOST:-127.0.0.1}:9807:9801"]
    volumes: ["master3:/data"]

  cs1: &client
    environment:
      LEASEFS_MASTER: *masters
  cs2: *client
  cs3: *client
  cs4: *client
  s3: *client
  cli: *client

volumes:
  master2:
  master3:
