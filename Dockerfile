# Builds the image from source: docker build --tag predastore .
# The image that replaces MinIO's: docker build --target minio --tag predastore:minio .
# See docs/guides/containers.md.
ARG BASE=docker.io/library/debian:trixie-slim

# scripts/quickstart and scripts/test also use this stage, on systems other than Debian.
FROM ${BASE} AS toolchain
WORKDIR /src
COPY scripts/install_dependencies scripts/
COPY tools/install_libraries.py tools/
RUN scripts/install_dependencies --basic

FROM toolchain AS build
COPY . .
# git reads the commit from the references only if this directory exists.
RUN mkdir -p .git/objects && scripts/build && scripts/package --out / rootfs

FROM build AS build-minio
RUN apt-get -qq update && apt-get -qq -y --no-install-recommends install curl wget && scripts/package --out / minio-rootfs

# `scripts/package minio-image` builds this stage alone. It runs as root in /, as setups for MinIO expect.
FROM scratch AS minio
COPY --from=build-minio /minio-rootfs /
LABEL org.opencontainers.image.title="Predastore" \
      org.opencontainers.image.description="S3-compatible object store, for setups that were written for MinIO" \
      org.opencontainers.image.licenses="Apache-2.0"
ENV PATH=/usr/local/bin:/usr/bin PREDASTORE_DIR=/data PREDASTORE_LISTEN=:9000 PREDASTORE_MINIO_DEFAULTS=on
VOLUME /data
# Only one port: some proxies and CI runners select or wait for every exposed port.
EXPOSE 9000
HEALTHCHECK --interval=5s --start-period=60s CMD ["predastore", "health"]
ENTRYPOINT ["/usr/bin/docker-entrypoint.sh"]
CMD ["server"]

# `scripts/package image` builds this stage alone, from a program that is already compiled.
FROM scratch
COPY --from=build /rootfs /
LABEL org.opencontainers.image.title="Predastore" \
      org.opencontainers.image.description="S3-compatible, erasure-coded object store" \
      org.opencontainers.image.licenses="Apache-2.0"
ENV PATH=/usr/bin PREDASTORE_DIR=/data PREDASTORE_LISTEN=:9000
# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 10001:0
WORKDIR /data
VOLUME /data
EXPOSE 9000 7979
HEALTHCHECK --interval=5s --start-period=60s CMD ["predastore", "health"]
ENTRYPOINT ["predastore"]
CMD ["server"]
