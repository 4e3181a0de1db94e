# The image of razz-dealer. Build it from the root of the repository:
#
#   docker build --file deploy/Dockerfile --tag razz-dealer .
#
# docs/operate/containers.md#the-image describes its contents and the build arguments.

ARG RUST_IMAGE=rust:1.100-slim-trixie
ARG RUNTIME_IMAGE=scratch

FROM ${RUST_IMAGE} AS build
ARG RUNTIME_IMAGE
ARG CARGO_PROFILE=release
ARG CARGO_BUILD_JOBS=default
ARG USER_ID=10001
ARG GROUP_ID=10001
WORKDIR /src
COPY . .
# The caches stay on the build machine, so the next build reuses the compiled dependencies. Cargo compares file times,
# and the files of a release can be older than the last build here, so all files get the current time.
# `set -e` cannot move into a SHELL instruction, which buildah and Podman ignore by default.
RUN --mount=type=cache,target=/usr/local/cargo/registry,sharing=locked \
    --mount=type=cache,target=/src/target,sharing=locked \
    set -e; \
    find docs migrations proto src -exec touch {} +; \
    cargo build --profile "$CARGO_PROFILE" --locked --package razz-dealer; \
    bash deploy/collect-image-files "target/$CARGO_PROFILE/razz-dealer"

# hadolint ignore=DL3006
FROM ${RUNTIME_IMAGE} AS dealer
ARG USER_ID=10001
ARG GROUP_ID=10001
COPY --from=build /image /
# The service can write to these folders. Mount a volume on each one that you use. The rest can be read-only.
COPY --from=build --chown=${USER_ID}:${GROUP_ID} /writable /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
WORKDIR /data
USER ${USER_ID}:${GROUP_ID}
# Fails the build if the runtime image lacks a library.
RUN ["/usr/local/bin/razz-dealer", "--version"]
ARG VERSION=0.10.0
ARG REVISION=""
ARG SOURCE=""
LABEL org.opencontainers.image.title="razz-dealer" \
    org.opencontainers.image.description="A gRPC service that deals, referees and settles fixed-limit Razz" \
    org.opencontainers.image.licenses="MIT OR Apache-2.0" \
    org.opencontainers.image.version="${VERSION}" \
    org.opencontainers.image.revision="${REVISION}" \
    org.opencontainers.image.source="${SOURCE}"
EXPOSE 50051
STOPSIGNAL SIGTERM
# A container that fails this may be restarted. That would not help if the database is down, so only the process counts.
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["/usr/local/bin/razz-dealer", "health", "--live"]
ENTRYPOINT ["/usr/local/bin/razz-dealer"]
CMD ["serve"]

# The same image with a shell. compose.yaml uses it to create the keys.
FROM dealer AS setup
COPY --from=build /bin/dash /bin/sh
COPY --from=build /usr/share/doc/dash/copyright /usr/share/doc/dash/copyright
HEALTHCHECK NONE
ENTRYPOINT ["/bin/sh", "-c"]

# The default target.
FROM dealer
