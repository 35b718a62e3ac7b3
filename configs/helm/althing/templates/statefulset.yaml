apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "althing.metadata" . | nindent 2 }}
spec:
  # A node has one identity and one privacy ledger. A second replica would spend the same budget twice.
  replicas: 1
  serviceName: {{ include "althing.name" . }}-health
  # With OrderedReady, a pod that never becomes ready blocks the upgrade that would fix it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "althing.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "althing.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ include "althing.config" . | sha256sum | quote }}
        {{- with (.Values.serviceAccount).annotations }}
        # EKS reads the account's annotations only when it creates a pod.
        checksum/service-account: {{ toJson . | sha256sum | quote }}
        {{- end }}
        kubectl.kubernetes.io/default-container: althing
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with include "althing.serviceAccount" . }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      # EKS mounts its own token for a role regardless.
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if .Values.userNamespace }}
      hostUsers: false
      {{- end }}
      # The node exits within 10 s after draining.
      terminationGracePeriodSeconds: {{ add .Values.config.jobs.drainSeconds 20 }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "affinity" "tolerations" "priorityClassName" }}
      {{- if $value }}{{ dict $key $value | toYaml | nindent 6 }}{{ end }}
      {{- end }}
      initContainers:
        # Root owns the top of the volume, and fsGroup may grant group access to its contents on every mount.
        # The link lets `althing doctor` and `althing backup` find the configuration.
        - name: data-directory
          {{- include "althing.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              mkdir -p /data/node
              chmod -R go= /data/node
              ln -sf /etc/althing/config/node.yaml /data/node/node.yaml
          volumeMounts:
            - { name: data, mountPath: /data }
      containers:
        - name: althing
          {{- include "althing.container" . | nindent 10 }}
          args:
            - start
            - --passphrase-file=/etc/althing/passphrase/passphrase
            {{- if .Values.initialize }}
            - --init
            {{- end }}
          env:
            - { name: ALTHING_DATA_DIR, value: /data/node }
            {{- if (.Values.proxy).existingSecret }}
            - name: HTTPS_PROXY
              valueFrom:
                secretKeyRef: { name: {{ .Values.proxy.existingSecret | quote }}, key: {{ .Values.proxy.key | default "url" | quote }} }
            {{- end }}
            {{- with (.Values.proxy).noProxy }}
            - { name: NO_PROXY, value: {{ join "," . | quote }} }
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: health, containerPort: {{ .Values.config.health.port }} }
            {{- range include "althing.peerPorts" . | fromJsonArray }}
            - { name: peers-{{ .pod }}, containerPort: {{ .pod }} }
            {{- end }}
          # Allow 30 minutes, because the first start of a new release reads the whole journal.
          startupProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 600
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          # A node must be installed and reachable before it can join a federation.
          readinessProbe:
            httpGet: { path: "/readyz?exclude=federation", port: health }
            periodSeconds: 10
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/althing/config, readOnly: true }
            - { name: passphrase, mountPath: /etc/althing/passphrase, readOnly: true }
            {{- if (.Values.tls).existingSecret }}
            # Mounted as a directory, because Kubernetes does not update a subPath.
            - { name: peer-tls, mountPath: /etc/althing/peer-tls, readOnly: true }
            {{- end }}
            {{- if (.Values.certificateAuthorities).existingConfigMap }}
            - { name: authorities, mountPath: /etc/althing/authorities, readOnly: true }
            {{- end }}
            {{- range $index, $name := .Values.secrets }}
            - { name: secret-{{ $index }}, mountPath: "/etc/althing/secrets/{{ $name }}", readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        # Backed by memory, because temporary files may contain records.
        - name: tmp
          emptyDir: { medium: Memory }
        - name: config
          configMap: { name: {{ include "althing.name" . }} }
        - name: passphrase
          secret:
            secretName: {{ required "Set passphrase.existingSecret to the Secret with the passphrase." .Values.passphrase.existingSecret | quote }}
            defaultMode: 288 # 0440
            items:
              - { key: {{ .Values.passphrase.key | quote }}, path: passphrase }
        {{- with (.Values.tls).existingSecret }}
        - name: peer-tls
          secret: { secretName: {{ . | quote }}, defaultMode: 288 }
        {{- end }}
        {{- with (.Values.certificateAuthorities).existingConfigMap }}
        - name: authorities
          configMap:
            name: {{ . | quote }}
            items:
              - { key: {{ $.Values.certificateAuthorities.key | default "ca.crt" | quote }}, path: ca.crt }
        {{- end }}
        {{- range $index, $name := .Values.secrets }}
        - name: secret-{{ $index }}
          secret: { secretName: {{ $name | quote }}, defaultMode: 288 }
        {{- end }}
        {{- with .Values.persistence.existingClaim }}
        - name: data
          persistentVolumeClaim: { claimName: {{ . | quote }} }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if not .Values.persistence.existingClaim }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [{{ .Values.persistence.accessMode }}]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size | quote }} }
  {{- end }}
