{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- if and .Values.serviceMonitor.enabled (not $policy.metricsFrom) }}
{{- fail "Set networkPolicy.metricsFrom, or Prometheus cannot reach the node." }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "althing.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "althing.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.egress }}, Egress{{ end }}]
  # Probes need no rule, because Kubernetes always allows traffic from the pod's host.
  ingress:
    {{- if not .Values.outboundOnly }}
    - ports:
        {{- range include "althing.peerPorts" . | fromJsonArray }}
        - port: {{ .pod }}
        {{- end }}
      {{- with $policy.peersFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- with $policy.metricsFrom }}
    - ports:
        - port: {{ $.Values.config.health.port }}
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with $policy.extraIngress }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- with $policy.egress }}
  egress:
    - ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
