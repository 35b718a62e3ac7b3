# Connects the node of configs/helm/althing to cluster.yaml. Merge these into your own values: Helm replaces lists.
image:
  repository: registry.example.org/althing-ray
config:
  data:
    ray:
      address: ray://althing-head-svc:10001
      keyFile: /etc/althing-ray/cluster.key
extraEnv:
  - { name: RAY_AUTH_MODE, value: token }
  - { name: RAY_AUTH_TOKEN_PATH, value: /etc/althing-ray/token }
extraVolumes:
  - { name: ray, secret: { secretName: althing-ray, defaultMode: 288 } } # 0440
  - { name: datasets, persistentVolumeClaim: { claimName: datasets, readOnly: true } }
extraVolumeMounts:
  - { name: ray, mountPath: /etc/althing-ray, readOnly: true }
  - { name: datasets, mountPath: /datasets, readOnly: true }
