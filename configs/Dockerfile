# Container image for an Althing node (docs/how-to/deploy.md). Build it from the repository root:
#
#   docker build -f configs/Dockerfile --build-arg COMMIT="$(git rev-parse HEAD)" -t althing .

# Any image with glibc, Node.js 24.7 or newer, npm, a shell and useradd.
ARG BASE_IMAGE=docker.io/library/node:24-bookworm-slim

FROM ${BASE_IMAGE} AS build
WORKDIR /build
COPY . .
# A tarball from `npm pack` in the build context, to install instead of building the sources.
ARG TARBALL=""
# The full hash of the sources' commit, for `althing --version`. The build context has no Git history.
ARG COMMIT=""
# Avoid `npm ci`: the lockfile may lack optional binaries for other platforms. Install scripts are disabled.
# The image omits the bundled Node.js, because its base has one.
RUN if [ -z "$TARBALL" ]; then \
		npm install --ignore-scripts --no-audit --no-fund \
		&& mkdir packed && ALTHING_COMMIT="$COMMIT" npm pack --loglevel warn --pack-destination packed \
		&& TARBALL="$(echo packed/*.tgz)"; \
	fi \
	&& npm install --prefix /app --ignore-scripts --no-audit --no-fund "./$TARBALL" \
	&& rm -rf /app/node_modules/node-linux-* /app/node_modules/.bin/node node_modules dist packed

FROM ${BASE_IMAGE}
LABEL org.opencontainers.image.title="Althing" org.opencontainers.image.licenses="Apache-2.0"
RUN groupadd --gid 10001 althing \
	&& useradd --uid 10001 --gid althing --home-dir /data --shell /usr/sbin/nologin althing \
	&& install -d -m 0700 -o althing -g althing /data \
	&& ln -s /app/node_modules/althing/bin/althing.mjs /usr/local/bin/althing
COPY --from=build /app /app
# Use a numeric ID, because Kubernetes cannot check runAsNonRoot against a name.
USER 10001:10001
ENV NODE_ENV=production ALTHING_DATA_DIR=/data MALLOC_ARENA_MAX=2
VOLUME /data
EXPOSE 4001
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=5s --start-period=5m \
	CMD ["node", "-e", "fetch('http://127.0.0.1:7421/healthz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"]
# These options keep memory flat (docs/how-to/deploy.md). Without them, the command restarts itself to set them.
ENTRYPOINT ["node", "--max-semi-space-size=4", "--heap-growing-percent=50", "--external-memory-accounted-in-global-limit", "/usr/local/bin/althing"]
CMD ["start"]
