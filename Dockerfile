# Builds the image from source: docker build --tag predastore .
# See docs/guides/containers.md.
ARG BASE=docker.io/library/debian:bookworm-slim

# scripts/test also uses this stage, on systems other than Debian.
FROM ${BASE} AS toolchain
WORKDIR /src
COPY scripts/install_dependencies scripts/
RUN apt-get -qq update && scripts/install_dependencies

FROM toolchain AS build
COPY . .
RUN scripts/build && scripts/package --out / rootfs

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
