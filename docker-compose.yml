# A LeaseFS cluster on one host: a master and four chunkservers, each with its own volume.
#
#   docker compose up -d                       builds the image on first use
#   docker compose exec master leasefs ls /
#   http://127.0.0.1:9801/                     the web console
#
# Works with Compose 1.29 and later. docs/reference/deployment.md describes the ports and variables.

x-server: &server
  image: ${LEASEFS_IMAGE:-leasefs:latest}
  pull_policy: never
  environment: &environment
    LEASEFS_DATA: /data
    LEASEFS_MASTER: master:9800
    LEASEFS_LEASE_TTL: ${LEASEFS_LEASE_TTL:-10s}
    LEASEFS_ALLOW_FAULTS: ${LEASEFS_ALLOW_FAULTS:-false}
    # Without TLS, a server starts only if its ports are published on loopback, or with LEASEFS_INSECURE=true.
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
  healthcheck: &healthcheck
    test: ["CMD", "/opt/leasefs/bin/leasefs-health", "9801"]
    interval: 2s
    timeout: 5s
    retries: 15
    start_period: 20s

services:
  master:
    <<: *server
    # Only this service builds the image: parallel builds of one tag conflict.
    build:
      context: .
      args:
        BUILD_IMAGE: ${BUILD_IMAGE:-maven:3.10-eclipse-temurin-25}
        BASE_IMAGE: ${BASE_IMAGE:-debian:trixie-slim}
        LEASEFS_NO_AOT: ${LEASEFS_NO_AOT:-}
        LEASEFS_COMMIT: ${LEASEFS_COMMIT:-}
    environment:
      <<: *environment
      LEASEFS_CONSOLE_ACCESS: ${LEASEFS_CONSOLE_ACCESS:-read}
    command:
      - master
      - --id=1
      - --listen=0.0.0.0:9800
      - --advertise=master:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9800
      - --admin=0.0.0.0:9801
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9800:9802", "${LEASEFS_HOST:-127.0.0.1}:9801:9801"]
    volumes: ["master:/data"]

  cs1: &chunkserver
    <<: *server
    depends_on: [master]
    command:
      - chunkserver
      - --name=cs1
      - --rack=r1
      - --listen=0.0.0.0:9800
      - --advertise=cs1:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9811
      - --admin=0.0.0.0:9801
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9811:9802", "${LEASEFS_HOST:-127.0.0.1}:9821:9801"]
    volumes: ["cs1:/data"]

  cs2:
    <<: *chunkserver
    command:
      - chunkserver
      - --name=cs2
      - --rack=r2
      - --listen=0.0.0.0:9800
      - --advertise=cs2:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9812
      - --admin=0.0.0.0:9801
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9812:9802", "${LEASEFS_HOST:-127.0.0.1}:9822:9801"]
    volumes: ["cs2:/data"]

  cs3:
    <<: *chunkserver
    command:
      - chunkserver
      - --name=cs3
      - --rack=r1
      - --listen=0.0.0.0:9800
      - --advertise=cs3:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9813
      - --admin=0.0.0.0:9801
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9813:9802", "${LEASEFS_HOST:-127.0.0.1}:9823:9801"]
    volumes: ["cs3:/data"]

  cs4:
    <<: *chunkserver
    command:
      - chunkserver
      - --name=cs4
      - --rack=r2
      - --listen=0.0.0.0:9800
      - --advertise=cs4:9800
      - --listen-external=0.0.0.0:9802
      - --advertise-external=${LEASEFS_HOST:-127.0.0.1}:9814
      - --admin=0.0.0.0:9801
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9814:9802", "${LEASEFS_HOST:-127.0.0.1}:9824:9801"]
    volumes: ["cs4:/data"]

  # "docker compose up -d s3" starts it, once the two keys are set in the environment.
  s3:
    <<: *server
    profiles: [s3]
    depends_on: [master]
    environment:
      <<: *environment
      LEASEFS_S3_ACCESS_KEY: ${LEASEFS_S3_ACCESS_KEY:-}
      LEASEFS_S3_SECRET_KEY: ${LEASEFS_S3_SECRET_KEY:-}
    command: [s3, "--listen=0.0.0.0:9000", "--admin=0.0.0.0:9801"]
    ports: ["${LEASEFS_HOST:-127.0.0.1}:9000:9000", "${LEASEFS_HOST:-127.0.0.1}:9001:9801"]

  # For "docker compose run --rm cli COMMAND"; "up" does not start it.
  cli:
    <<: *server
    profiles: [cli]
    restart: "no"
    healthcheck: {disable: true}

volumes:
  master:
  cs1:
  cs2:
  cs3:
  cs4:
