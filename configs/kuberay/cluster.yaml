# A Ray cluster for one node (docs/how-to/ray.md). It fits the schema of KubeRay 1.5, but has not run on Kubernetes.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: althing
spec:
  rayVersion: 2.61.0
  headGroupSpec:
    # Without CPUs the head runs no task, and needs neither the key nor the data.
    rayStartParams: { num-cpus: "0" }
    template:
      spec:
        automountServiceAccountToken: false
        securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001 }
        containers:
          - name: head
            image: registry.example.org/althing-ray:0.6.0-dev.0
            resources:
              limits: { cpu: "1", memory: 4Gi }
            env:
              - { name: RAY_USAGE_STATS_ENABLED, value: "0" }
              - { name: RAY_AUTH_MODE, value: token }
              - name: RAY_AUTH_TOKEN
                valueFrom: { secretKeyRef: { name: althing-ray, key: token } }
  workerGroupSpecs:
    - groupName: readers
      replicas: 2
      minReplicas: 2
      maxReplicas: 2
      rayStartParams: {}
      template:
        spec:
          automountServiceAccountToken: false
          securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001 }
          containers:
            - name: worker
              image: registry.example.org/althing-ray:0.6.0-dev.0
              resources:
                limits: { cpu: "4", memory: 8Gi }
              env:
                - { name: RAY_USAGE_STATS_ENABLED, value: "0" }
                - { name: RAY_AUTH_MODE, value: token }
                - name: RAY_AUTH_TOKEN
                  valueFrom: { secretKeyRef: { name: althing-ray, key: token } }
                - { name: ALTHING_CLUSTER_KEY_FILE, value: /etc/althing-ray/cluster.key }
              volumeMounts:
                - { name: ray, mountPath: /etc/althing-ray, readOnly: true }
                - { name: datasets, mountPath: /datasets, readOnly: true }
          volumes:
            - { name: ray, secret: { secretName: althing-ray, defaultMode: 288 } } # 0440
            - { name: datasets, persistentVolumeClaim: { claimName: datasets, readOnly: true } }
---
# Whoever can run a Ray task can read the data, so only the node may connect. Add an egress rule for S3 if you use it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: althing-ray
spec:
  podSelector: { matchLabels: { ray.io/cluster: althing } }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ podSelector: { matchLabels: { ray.io/cluster: althing } } }]
    - from:
        # The instance is the name of the node's Helm release.
        - podSelector:
            { matchLabels: { app.kubernetes.io/name: althing, app.kubernetes.io/instance: althing } }
      ports: [{ port: 10001 }]
  egress:
    - to: [{ podSelector: { matchLabels: { ray.io/cluster: althing } } }]
    - to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } } }]
      ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
