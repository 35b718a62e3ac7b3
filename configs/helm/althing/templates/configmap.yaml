apiVersion: v1
kind: ConfigMap
metadata: {{- include "althing.metadata" . | nindent 2 }}
data:
  node.yaml: | {{- include "althing.config" . | nindent 4 }}
