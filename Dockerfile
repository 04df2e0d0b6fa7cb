# Builds LeaseFS from source into one image for the master, the chunkservers and the command line.
#
#   docker build -t leasefs .

# A Debian or Ubuntu image with Maven and JDK 25.
ARG BUILD_IMAGE=maven:3.9-eclipse-temurin-25
# An image with glibc, bash, coreutils, flock and useradd. It needs no Java.
ARG BASE_IMAGE=debian:trixie-slim

FROM ${BUILD_IMAGE} AS build
RUN test -x /usr/bin/tini-static || (apt-get update && apt-get install -y --no-install-recommends tini)
# jdk.jcmd and jdk.jfr are for inspecting a running server.
RUN jlink -J-XX:TieredStopAtLevel=1 --output /runtime --strip-java-debug-attributes --no-header-files --no-man-pages \
  --add-modules java.base,java.compiler,java.logging,java.management,java.naming,java.net.http,java.sql,java.xml \
  --add-modules jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.net,jdk.unsupported,jdk.zipfs
WORKDIR /src
COPY . .
# Compiles and packages only: "mvn verify" runs the tests and Error Prone.
RUN MAVEN_OPTS=--sun-misc-unsafe-memory-access=allow \
  mvn -Dmaven.test.skip=true -Derrorprone.arg=-XDunchecked package

FROM ${BASE_IMAGE}
RUN useradd --uid 10001 --user-group --create-home --shell /usr/sbin/nologin leasefs \
  && mkdir /data && chown leasefs:leasefs /data
COPY --from=build /usr/bin/tini-static /usr/local/bin/tini
COPY --from=build /runtime /opt/java/runtime
COPY --from=build /src/cluster/target/dist /opt/leasefs
ENV JAVA_HOME=/opt/java/runtime PATH=/opt/leasefs/bin:/opt/java/runtime/bin:$PATH

# Creates the start-up caches now, because the file system is read-only at run time.
# LEASEFS_NO_AOT=1 leaves them out: the image is smaller and commands start more slowly.
ARG LEASEFS_NO_AOT=
RUN leasefs version

USER 10001:10001
VOLUME /data
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/tini", "-s", "--", "/opt/leasefs/bin/leasefs"]
CMD ["help"]
