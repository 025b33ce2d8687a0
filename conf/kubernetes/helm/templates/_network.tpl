{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
Returns the component whose pods serve browsers and relay clients, or nothing for all pods. A selector changes at once, so the
upgrade that adds stateless pods keeps the storage pods in it. A render without access to Kubernetes cannot recognize that upgrade.
*/}}
{{- define "tailrace.front" -}}
{{- $exclusive := toString .Values.stateless.exclusive }}
{{- if not .Values.stateless.enabled }}storage
{{- else if eq $exclusive "true" }}stateless
{{- else if ne $exclusive "false" }}
{{- $service := lookup "v1" "Service" .Release.Namespace (print (include "tailrace.name" .) "-http") }}
{{- $usesStorage := and $service (ne (dig "spec" "selector" "app.kubernetes.io/component" "" $service) "stateless") }}
{{- $status := (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tailrace.statelessName" .)).status | default dict }}
{{- if or (not $usesStorage) $status.readyReplicas }}stateless{{ end }}
{{- end }}
{{- end }}

{{- define "tailrace.frontSelector" -}}
{{ include "tailrace.selector" . }}
{{- with include "tailrace.front" . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* Takes a StatefulSet, and returns the variables of its node as an object. */}}
{{- define "tailrace.settingsOf" -}}
{{- $set := dict }}
{{- range (first .spec.template.spec.containers).env }}{{ $_ := set $set .name (.value | default "unknown" | toString | lower) }}{{ end }}
{{- toJson $set }}
{{- end }}

{{/*
Takes the chart and its resources. A node serves HTTP without a login if port 9092 needs none. Only the chart knows which
ports are published, so it must make this check.
*/}}
{{- define "tailrace.refuseAnonymousAdmin" }}
{{- $external := (first .).Values.external | default dict }}
{{- $published := dict }}
{{- range $service := last . }}
{{- if and (eq .kind "Service") (or (has .spec.type (list "NodePort" "LoadBalancer")) .spec.externalIPs) }}
{{- range .spec.ports }}{{ $_ := set $published (.targetPort | default .port | toString) $service.metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- $service := get $published "8080" | default $published.http }}
{{- range last . }}
{{- if and (eq .kind "StatefulSet") $external.enabled $service }}
{{- $set := include "tailrace.settingsOf" . | fromJson }}
{{- $needsLogin := or (hasPrefix "SASL" ($external.protocol | default "SASL_SSL")) (eq (get $set "TAILRACE_LISTENER_NAME_EXTERNAL_SSL_CLIENT_AUTH") "required") }}
{{- $needsCertificate := eq (get $set "TAILRACE_LISTENER_NAME_HTTP_SSL_CLIENT_AUTH" | default (get $set "TAILRACE_SSL_CLIENT_AUTH")) "required" }}
{{- if and $needsLogin (not $needsCertificate) (not $set.ADMIN_PASSWORD) (eq (get $set "TAILRACE_HTTP_AUTHENTICATION" | default "auto") "auto") }}
{{- fail (printf "the service %s would publish the admin API without a login, although the external listener needs one. Set admin.secret, or http.authentication in config: basic, or none to serve everybody" $service) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "tailrace.resources.network" }}
{{- $name := include "tailrace.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready: none is, before more than half are there.
  publishNotReadyAddresses: true
  selector: {{- include "tailrace.selector" . | nindent 4 }}
  ports:
    - { name: kafka, port: 9092 }
    - { name: quorum, port: 9192 }
    - { name: membership, port: 9193 }
    - { name: bus, port: 9194 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-clients
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  {{- with ((.Values.services).clients).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with ((.Values.services).clients).type }}
  type: {{ . }}
  {{- end }}
  selector: {{- include "tailrace.selector" . | nindent 4 }}
  ports:
    - { name: kafka, port: 9092, targetPort: 9092{{ with ((.Values.services).clients).nodePort }}, nodePort: {{ int . }}{{ end }} }
---
# The whole HTTP port, with the console and the admin API.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-http
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  {{- with ((.Values.services).http).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with ((.Values.services).http).type }}
  type: {{ . }}
  {{- end }}
  selector: {{- include "tailrace.frontSelector" . | nindent 4 }}
  ports:
    - { name: http, port: 8080, targetPort: 8080{{ with ((.Values.services).http).nodePort }}, nodePort: {{ int . }}{{ end }} }
{{- if ne (.Values.networkPolicy).enabled false }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "tailrace.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9092 }, { port: 8080 }{{ if include "tailrace.servesBrowsers" . }}, { port: 8090 }{{ end }}{{ if (.Values.external).enabled }}, { port: 9094 }{{ end }}{{ range include "tailrace.externalPorts" . | fromJsonArray }}, { port: {{ int . }} }{{ end }}]
    - from: [{ podSelector: { matchLabels: {{ include "tailrace.selector" . | fromYaml | toJson }} } }]
    {{- with (.Values.networkPolicy).ingress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
