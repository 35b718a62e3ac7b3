# Althing's image with Python and bubblewrap, for code that comes with jobs (docs/how-to/run-sent-code.md):
#
#   docker build -f configs/Dockerfile -t althing .
#   docker build -t althing-python --build-arg PACKAGES="torch timm pandas" configs/sent-code

# Althing's image, on Debian 12 or later.
ARG BASE_IMAGE=althing
FROM ${BASE_IMAGE}
USER 0
RUN apt-get update && apt-get install -y --no-install-recommends bubblewrap python3-venv tini \
	&& rm -rf /var/lib/apt/lists/*
# Further arguments of `pip install`: the libraries that members' code may import.
ARG PACKAGES=""
RUN python3 -m venv /opt/ml \
	&& /opt/ml/bin/pip install --no-cache-dir /usr/lib/althing/sdk/python $PACKAGES
USER 10001:10001
# Each sandbox leaves a process to the container's first one, and Node.js would never reap it.
ENTRYPOINT ["tini", "--", "althing"]
CMD ["start"]
