# Mutual TLS, with a CA that is created on first use:
#
#   export COMPOSE_FILE=docker-compose.yml:docker-compose.secure.yml
#   docker compose build && docker compose up -d
#   docker compose run --rm cli ls /           runs as the administrator "admin"
#
# Each container sees only its own key. docs/reference/deployment.md has the details.

x-secure: &secure
  depends_on:
    certs: {condition: service_completed_successfully}
  # Each check starts a JVM.
  healthcheck: {interval: 10s, timeout: 10s}

x-tls: &tls
  LEASEFS_TLS_CERT: /tls/tls.crt
  LEASEFS_TLS_KEY: /tls/tls.key
  LEASEFS_TLS_CA: /tls/ca.crt
  # Both copies of Netty unpack BoringSSL; /tmp is mounted noexec.
  LEASEFS_OPTS: >-
    ${LEASEFS_OPTS:--XX:ErgoHeapSizeLimit=512m} -Dio.netty.native.workdir=/run/leasefs
    -Dorg.apache.ratis.thirdparty.io.netty.native.workdir=/run/leasefs

services:
  # Issues or renews a certificate for each directory in /out.
  certs:
    image: ${LEASEFS_IMAGE:-leasefs:latest}
    pull_policy: never
    network_mode: none
    # New volumes belong to root.
    user: "0:0"
    cap_drop: [ALL]
    cap_add: [CHOWN]
    security_opt: ["no-new-privileges:true"]
    entrypoint: [bash, -euc]
    command:
      - |
        test -e /ca/ca.key || leasefs certs init --dir /ca
        for out in /out/*; do
          name=$${out##*/}
          case $$name in
            admin) flags=(--role admin) ;;
            s3) flags=(--role admin --host "s3,localhost,${LEASEFS_HOST:-127.0.0.1}") ;;
            master*) flags=(--role master --host "$${name%1},localhost,${LEASEFS_HOST:-127.0.0.1}") ;;
            *) flags=(--role chunkserver --host "$$name,localhost,${LEASEFS_HOST:-127.0.0.1}") ;;
          esac
          leasefs certs issue "$$name" -f --dir /ca --out "$$out" "$${flags[@]}"
          chown 10001:10001 "$$out/$$name.key"
          mv -f "$$out/$$name.key" "$$out/tls.key"
          mv -f "$$out/$$name.crt" "$$out/tls.crt"
        done
    volumes:
      - tls-ca:/ca
      - tls-master1:/out/master1
      - tls-cs1:/out/cs1
      - tls-cs2:/out/cs2
      - tls-cs3:/out/cs3
      - tls-cs4:/out/cs4
      - tls-admin:/out/admin
      - tls-s3:/out/s3

  master:
    <<: *secure
    environment:
      <<: *tls
      LEASEFS_CONSOLE_ACCESS: ${LEASEFS_CONSOLE_ACCESS:-write}
    volumes: ["tls-master1:/tls:ro"]
  cs1:
    <<: *secure
    environment: *tls
    volumes: ["tls-cs1:/tls:ro"]
  cs2:
    <<: *secure
    environment: *tls
    volumes: ["tls-cs2:/tls:ro"]
  cs3:
    <<: *secure
    environment: *tls
    volumes: ["tls-cs3:/tls:ro"]
  cs4:
    <<: *secure
    environment: *tls
    volumes: ["tls-cs4:/tls:ro"]
  # Its key acts as "admin". Its admin port has no TLS, so it stays inside the container.
  s3:
    environment:
      <<: *tls
      LEASEFS_HTTPS_CERT: /https/tls.crt
      LEASEFS_HTTPS_KEY: /https/tls.key
    command: [s3, "--listen=0.0.0.0:9000", "--admin=127.0.0.1:9801"]
    volumes: ["tls-admin:/tls:ro", "tls-s3:/https:ro"]
  cli:
    environment: *tls
    volumes: ["tls-admin:/tls:ro"]

volumes:
  tls-ca:
  tls-master1:
  tls-cs1:
  tls-cs2:
  tls-cs3:
  tls-cs4:
  tls-admin:
  tls-s3:
