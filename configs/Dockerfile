# Container image for an Althing node (docs/how-to/containers.md). Build it from the repository root:
#
#   docker build -f configs/Dockerfile --build-arg COMMIT="$(git rev-parse HEAD)" -t althing .

# Replaces the bases of both stages. It needs glibc 2.28, libstdc++, libatomic, a shell, tar, gzip and useradd. Unless
# TARBALL is a .tar.gz, it also needs Node.js 26.15.1 or newer and npm.
ARG BASE_IMAGE=""

FROM ${BASE_IMAGE:-docker.io/library/node:26-bookworm-slim} AS build
WORKDIR /build
COPY . .
# A file in the build context to install instead of building the sources: the .tar.gz from `npm run package`, or the
# tarball from `npm pack`.
ARG TARBALL=""
# The full hash of the sources' commit, for `althing --version`. The build context has no Git history.
ARG COMMIT=""
# Avoid `npm ci`: the lockfile may lack optional binaries for other platforms. Install scripts are disabled.
RUN if [ -z "$TARBALL" ]; then \
		npm install --ignore-scripts --no-audit --no-fund --no-save \
		&& mkdir packed && ALTHING_COMMIT="$COMMIT" npm pack --loglevel warn --pack-destination packed \
		&& TARBALL="$(echo packed/*.tgz)" || exit; \
	fi \
	&& case "$TARBALL" in \
		*-linux-*.tar.gz) mkdir /althing && tar -xzf "$TARBALL" -C /althing --strip-components=1 ;; \
		*) node scripts/distribution/assemble.ts "$TARBALL" /althing ;; \
	esac \
	&& rm -rf node_modules dist packed

FROM ${BASE_IMAGE:-docker.io/library/debian:bookworm-slim}
LABEL org.opencontainers.image.title="Althing" org.opencontainers.image.licenses="Apache-2.0"
# Node.js needs libatomic, which Debian's image lacks.
ARG BASE_IMAGE
RUN if [ -z "$BASE_IMAGE" ]; then \
		apt-get update && apt-get install -y --no-install-recommends libatomic1 && rm -rf /var/lib/apt/lists/*; \
	fi
COPY --from=build /althing /usr/lib/althing
RUN groupadd --gid 10001 althing \
	&& useradd --uid 10001 --gid althing --home-dir /data --shell /usr/sbin/nologin althing \
	&& install -d -m 0700 -o althing -g althing /data \
	&& ln -s /usr/lib/althing/bin/althing /usr/local/bin/althing \
	&& { command -v node || ln -s /usr/lib/althing/runtime/node /usr/local/bin/node; } \
	&& /usr/local/bin/althing --version
# Use a numeric ID, because Kubernetes cannot check runAsNonRoot against a name.
USER 10001:10001
ENV NODE_ENV=production ALTHING_DATA_DIR=/data MALLOC_ARENA_MAX=2 GLIBC_TUNABLES=glibc.malloc.hugetlb=1
VOLUME /data
EXPOSE 4001
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=5s --start-period=5m \
	CMD ["/usr/lib/althing/runtime/node", "-e", "fetch('http://127.0.0.1:7421/healthz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"]
ENTRYPOINT ["/usr/local/bin/althing"]
CMD ["start"]
