{{/* A StatefulSet's name is limited to 52 characters, because the pod revision label adds 11. */}}
{{- define "althing.name" -}}
{{ ternary .Release.Name (printf "%s-althing" .Release.Name) (contains "althing" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "althing.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{- if $account.name }}{{ $account.name }}{{ else if $account.create }}{{ include "althing.name" . }}{{ end }}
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

{{/* The pod's port for secure WebSockets. Without privileges, it cannot listen on 443 itself. */}}
{{- define "althing.tlsPort" }}8443{{ end }}

{{/* The TCP ports that config.network listens on, as a JSON array. */}}
{{- define "althing.configuredPorts" -}}
{{- $network := .Values.config.network -}}
{{- $ports := list -}}
{{- range concat $network.listen (dig "webSocket" "listen" list $network) -}}
{{- $port := regexFind "/tcp/[1-9][0-9]*" . | trimPrefix "/tcp/" -}}
{{- $ports = append $ports (required (printf "config.network: %s needs a fixed TCP port." .) $port) -}}
{{- end -}}
{{ uniq $ports | toJson }}
{{- end }}

{{/* The ports that members connect to, as a JSON array of { service, pod }. */}}
{{- define "althing.peerPorts" -}}
{{- $ports := list -}}
{{- if not .Values.outboundOnly -}}
{{- $configured := include "althing.configuredPorts" . | fromJsonArray -}}
{{- range $configured }}{{ $ports = append $ports (dict "service" . "pod" .) }}{{ end -}}
{{- if (.Values.tls).existingSecret -}}
{{- $tls := dict "service" (toString (int (.Values.tls.port | default 443))) "pod" (include "althing.tlsPort" .) -}}
{{- if or (has $tls.service $configured) (has $tls.pod $configured) -}}
{{- fail (printf "tls uses ports %s and %s. Remove them from the listen addresses in config.network." $tls.service $tls.pod) -}}
{{- end -}}
{{- $ports = append $ports $tls -}}
{{- end -}}
{{- end -}}
{{ toJson $ports }}
{{- end }}

{{/* Renders node.yaml. The pod's address changes on every restart, so it is never announced. */}}
{{- define "althing.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- $network := $config.network -}}
{{- $_ := required "Set config.organization.name." (dig "organization" "name" "" $config) -}}
{{- $webSockets := dig "webSocket" "listen" list $network -}}
{{- $announce := $network.announce | default list -}}
{{- if .Values.outboundOnly -}}
{{- if or (.Values.tls).existingSecret $announce $webSockets (dig "relay" "serve" false $network) -}}
{{- fail "outboundOnly accepts no connections. Remove tls, and announce, webSocket and relay.serve from config.network." -}}
{{- end -}}
{{- $_ := set $network "listen" list -}}
{{- else if (.Values.tls).existingSecret -}}
{{- if dig "webSocket" "tls" "" $network }}{{ fail "Set either tls or config.network.webSocket.tls." }}{{ end -}}
{{- $host := required "Set tls.host to the name in the certificate." .Values.tls.host -}}
{{- $any := ternary "ip6/::" "ip4/0.0.0.0" (eq $config.health.host "::") -}}
{{- $listen := append $webSockets (printf "/%s/tcp/%s/wss" $any (include "althing.tlsPort" .)) -}}
{{- $files := dict "certificate" "/etc/althing/peer-tls/tls.crt" "key" "/etc/althing/peer-tls/tls.key" -}}
{{- $_ := set $network "webSocket" (dict "listen" $listen "tls" $files) -}}
{{- $address := printf "/dns/%s/tcp/%d/wss" $host (int (.Values.tls.port | default 443)) -}}
{{- $_ := set $network "announce" (append $announce $address | uniq) -}}
{{- else if (.Values.tls).host -}}
{{- fail "Set tls.existingSecret to the Secret with the certificate." -}}
{{- else if not (or $network.listen (and $webSockets $announce)) -}}
{{- fail "config.network.listen is empty. Set outboundOnly, or set webSocket.listen and announce in config.network." -}}
{{- else if not $announce -}}
{{- $port := include "althing.configuredPorts" . | fromJsonArray | first -}}
{{- $address := printf "/dns/%s.%s.svc.%s/tcp/%s" (include "althing.name" .) .Release.Namespace .Values.clusterDomain $port -}}
{{- $_ := set $network "announce" (list $address) -}}
{{- end -}}
{{- if (.Values.certificateAuthorities).existingConfigMap -}}
{{- $files := append (dig "outbound" "certificateAuthorities" list $config) "/etc/althing/authorities/ca.crt" -}}
{{- $_ := set $config "outbound" (dict "certificateAuthorities" $files) -}}
{{- end -}}
{{ toYaml $config }}
{{- end }}
