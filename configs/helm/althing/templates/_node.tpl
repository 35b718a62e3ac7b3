{{/* A StatefulSet's name is limited to 52 characters, because the pod revision label adds 11. */}}
{{- define "althing.name" -}}
{{ ternary .Release.Name (printf "%s-althing" .Release.Name) (contains "althing" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "althing.selector" -}}
app.kubernetes.io/name: althing
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "althing.labels" -}}
{{ include "althing.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "althing.metadata" -}}
name: {{ include "althing.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "althing.labels" . | nindent 2 }}
{{- end }}

{{/* Settings shared by the init container and the node container. */}}
{{- define "althing.container" -}}
{{- $image := .Values.image -}}
{{- $repository := required "Set image.repository to where you pushed the image." $image.repository -}}
image: "{{ $repository }}{{ if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag | default .Chart.AppVersion }}{{ end }}"
imagePullPolicy: {{ $image.pullPolicy }}
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
resources: {{- toYaml .Values.resources | nindent 2 }}
{{- end }}

{{/* The TCP ports that members connect to, as a JSON array. */}}
{{- define "althing.peerPorts" -}}
{{- $network := .Values.config.network -}}
{{- $ports := list -}}
{{- range concat $network.listen (dig "webSocket" "listen" list $network) -}}
{{- $port := regexFind "/tcp/[1-9][0-9]*" . | trimPrefix "/tcp/" -}}
{{- $ports = append $ports (required (printf "config.network: %s needs a fixed TCP port." .) $port) -}}
{{- end -}}
{{ uniq $ports | toJson }}
{{- end }}

{{/* Renders node.yaml. The pod's address changes on every restart, so it is never announced. */}}
{{- define "althing.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- $_ := required "Set config.organization.name." (dig "organization" "name" "" $config) -}}
{{- if not $config.network.announce -}}
{{- $port := include "althing.peerPorts" . | fromJsonArray | first -}}
{{- $address := printf "/dns/%s.%s.svc.%s/tcp/%s" (include "althing.name" .) .Release.Namespace .Values.clusterDomain $port -}}
{{- $_ := set $config.network "announce" (list $address) -}}
{{- end -}}
{{ toYaml $config }}
{{- end }}
