# Adds the languages of the full test suite to the toolchain image. tools/platform.sh builds it.
FROM docker.io/library/python:3.15-slim-trixie AS python
FROM docker.io/library/node:26-trixie-slim AS node
FROM docker.io/library/golang:1.27-trixie AS go
FROM docker.io/library/maven:3.10-eclipse-temurin-25 AS java
FROM docker.io/library/rust:1.100-slim-trixie AS rust

FROM predastore-toolchain
COPY --from=python /usr/local /usr/local
COPY --from=node /usr/local /usr/local
COPY --from=go /usr/local/go /usr/local/go
COPY --from=java /opt/java/openjdk /opt/java
COPY --from=java /usr/share/maven /opt/maven
COPY --from=rust /usr/local/rustup /usr/local/rustup
COPY --from=rust /usr/local/cargo /usr/local/cargo
RUN ldconfig
ENV RUSTUP_HOME=/usr/local/rustup
ENV PATH=/usr/local/go/bin:/usr/local/cargo/bin:/opt/java/bin:/opt/maven/bin:$PATH
