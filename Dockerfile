# Builds LeaseFS from source into one image for the master, the chunkservers and the command line.
#
#   docker build -t leasefs --build-arg LEASEFS_COMMIT="$(git rev-parse HEAD)" .

# A Debian or Ubuntu image with Maven 3.10 and JDK 25.
ARG BUILD_IMAGE=maven:3.10-eclipse-temurin-25
# An image with glibc, bash, coreutils, flock, useradd, and either fuse3 or apt-get. It needs no Java.
ARG BASE_IMAGE=debian:trixie-slim

# The project without its code. It changes only with the build files, so the layer that builds it stays cached.
FROM ${BUILD_IMAGE} AS skeleton
COPY . /src
WORKDIR /src
RUN mkdir /skeleton \
  && cp -r --parents .mvn LICENSE NOTICE cluster/src/assembly hadoop/src/shaded $(find . -name pom.xml) /skeleton \
  && for sources in */src/main/java simulator/disk/src/main/java */src/main/protobuf; do mkdir -p "/skeleton/$sources"; done \
  && for module in proto csi; do echo 'syntax = "proto3";' >"/skeleton/$module/src/main/protobuf/$module.proto"; done

FROM ${BUILD_IMAGE} AS build
RUN test -x /usr/bin/tini-static || (apt-get update && apt-get install -y --no-install-recommends tini)
ENV MAVEN_OPTS=--sun-misc-unsafe-memory-access=allow
# Building the skeleton downloads the plugins and libraries. The real build downloads any that it missed.
COPY --from=skeleton /skeleton /skeleton
RUN cd /skeleton && mvn -q --fail-never -Dmaven.test.skip=true package \
  && jlink -J-XX:TieredStopAtLevel=1 @cluster/src/assembly/jlink.args --output /runtime \
  && find . -name target -prune -exec rm -r {} +
WORKDIR /src
COPY . .
# The commit that "leasefs version" reports. The build cannot ask git, because its context has no repository.
ARG LEASEFS_COMMIT=
RUN mvn -Dmaven.test.skip=true -Dleasefs.commit="$LEASEFS_COMMIT" package

FROM ${BASE_IMAGE}
RUN command -v fusermount3 \
  || (apt-get update && apt-get install -y --no-install-recommends fuse3 && rm -rf /var/lib/apt/lists/*)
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

ARG LEASEFS_COMMIT=
LABEL org.opencontainers.image.version=0.8.0 org.opencontainers.image.revision=$LEASEFS_COMMIT

USER 10001:10001
VOLUME /data
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/tini", "-s", "--", "/opt/leasefs/bin/leasefs"]
CMD ["help"]
