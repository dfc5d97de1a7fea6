# The image of mirrorpid: the program and the shared libraries that it loads; no shell, no package manager. README.md
# says how to build and run it.

FROM debian:trixie-slim AS build
WORKDIR /src
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY .python-version .
COPY scripts/install.sh scripts/install_toolchain.sh scripts/jobs.sh scripts/packages-build.txt scripts/
RUN scripts/install_toolchain.sh \
 && rm -rf /var/lib/apt/lists/*
COPY cmake/hardening.cmake cmake/librdkafka.cmake cmake/
COPY cmake/librdkafka cmake/librdkafka
RUN cmake -P cmake/librdkafka.cmake
COPY . .
RUN cmake --preset package \
 && cmake --build --preset package --parallel "$(scripts/jobs.sh)"
RUN python3 -B -m scripts.package.image_root build/package /image \
 && chroot /image /usr/local/bin/mirrorpid version

FROM scratch
ARG VERSION=0.12.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="mirrorpid" \
      org.opencontainers.image.description="Merges, mirrors and moves Apache Kafka clusters, with a producer ID proxy" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION" \
      org.opencontainers.image.base.name="scratch"
COPY --from=build /image /
ENV PATH=/usr/local/bin
# A number, not a name: Kubernetes' runAsNonRoot can only judge numbers.
USER 10001:10001
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=10s --start-period=30s --retries=3 \
  CMD ["mirrorpid", "health", "--config", "/etc/mirrorpid/mirrorpid.yaml"]
ENTRYPOINT ["mirrorpid"]
CMD ["serve", "--config", "/etc/mirrorpid/mirrorpid.yaml"]
