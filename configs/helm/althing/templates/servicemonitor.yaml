{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "althing.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # Sets the label job="althing".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "althing.selector" . | nindent 6 }}
      app.kubernetes.io/component: health
  endpoints:
    - { port: health, path: /metrics, interval: {{ .Values.serviceMonitor.interval }} }
{{- end }}
