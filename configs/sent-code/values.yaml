# Values of the Helm chart for code that comes with jobs (docs/how-to/run-sent-code.md). Pass them before your own,
# which name the image built from this folder, config.bundles.records and the volume with the records.
# They need Kubernetes 1.33 or later, and do not meet the `restricted` Pod Security Standard.

config:
  bundles:
    python: /opt/ml/bin/python3

# Kubernetes unmasks /proc only in a pod with a user namespace.
userNamespace: true
securityContext:
  procMount: Unmasked
  # Where AppArmor is on, the runtime's default profile denies every mount.
  appArmorProfile: { type: Unconfined }
podSecurityContext:
  # Copy seccomp.json to /var/lib/kubelet/seccomp/althing.json on each machine that may run the pod.
  seccompProfile: { type: Localhost, localhostProfile: althing.json }
