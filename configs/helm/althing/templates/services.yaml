{{- if not .Values.outboundOnly }}
apiVersion: v1
kind: Service
metadata: {{- include "althing.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  # A draining node is not ready, but other members must still reach it to finish the round.
  publishNotReadyAddresses: true
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector: {{- include "althing.selector" . | nindent 4 }}
  ports:
    {{- range include "althing.peerPorts" . | fromJsonArray }}
    - { name: peers-{{ .service }}, port: {{ .service }}, targetPort: peers-{{ .pod }} }
    {{- end }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "althing.name" . }}-health
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "althing.labels" . | nindent 4 }}
    app.kubernetes.io/component: health
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "althing.selector" . | nindent 4 }}
  ports:
    - { name: health, port: {{ .Values.config.health.port }}, targetPort: health }
