# Mutual TLS for the second and third master:
#
#   docker compose -f docker-compose.yml -f docker-compose.masters.yml \
#     -f docker-compose.secure.yml -f docker-compose.secure-masters.yml up -d

x-secure: &secure
  depends_on:
    certs: {condition: service_completed_successfully}
  # Each check starts a JVM.
  healthcheck: {interval: 10s, timeout: 10s}

x-tls: &tls
  LEASEFS_CONSOLE_ACCESS: ${LEASEFS_CONSOLE_ACCESS:-write}
  LEASEFS_TLS_CERT: /tls/tls.crt
  LEASEFS_TLS_KEY: /tls/tls.key
  LEASEFS_TLS_CA: /tls/ca.crt
  # Both copies of Netty unpack BoringSSL; /tmp is mounted noexec.
  LEASEFS_OPTS: >-
    ${LEASEFS_OPTS:--XX:ErgoHeapSizeLimit=512m} -Dio.netty.native.workdir=/run/leasefs
    -Dorg.apache.ratis.thirdparty.io.netty.native.workdir=/run/leasefs

services:
  certs:
    volumes:
      - tls-master2:/out/master2
      - tls-master3:/out/master3
  master2:
    <<: *secure
    environment: *tls
    volumes: ["tls-master2:/tls:ro"]
  master3:
    <<: *secure
    environment: *tls
    volumes: ["tls-master3:/tls:ro"]

volumes:
  tls-master2:
  tls-master3:
