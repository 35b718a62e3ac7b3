# Althing's image with Ray, for the node, the head and the workers (docs/how-to/ray.md). One image gives them the same
# builds of Althing, Python and Ray.
#
#   docker build -f configs/Dockerfile -t althing .
#   docker build -t althing-ray configs/kuberay

ARG BASE_IMAGE=althing
FROM ${BASE_IMAGE}
USER 0
# KubeRay's health probes use wget. It may start Ray in a login shell, which resets PATH.
RUN apt-get update && apt-get install -y --no-install-recommends python3-venv wget \
	&& rm -rf /var/lib/apt/lists/* \
	&& python3 -m venv /opt/ray && /opt/ray/bin/pip install --no-cache-dir 'ray[default]==2.61.0' \
	&& ln -s /opt/ray/bin/ray /usr/local/bin/ray
ENV PATH=/opt/ray/bin:$PATH RAY_USAGE_STATS_ENABLED=0
USER 10001:10001
