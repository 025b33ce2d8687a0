# SPDX-License-Identifier: Apache-2.0
{{- $name := include "tailrace.name" . }}
{{- /* A node serves HTTP without a login because port 9092 does. It cannot know that only the former is published. */}}
{{- $outside := list "NodePort" "LoadBalancer" }}
{{- if and (.Values.external).enabled (has ((.Values.services).http).type $outside) (not (has ((.Values.services).clients).type $outside)) }}
{{- $set := dict }}
{{- range $key, $value := .Values.config }}{{ $_ := set $set (print "TAILRACE_" ($key | upper | replace "." "_")) $value }}{{ end }}
{{- range .Values.env }}{{ $_ := set $set .name (.value | default "unknown") }}{{ end }}
{{- $needsLogin := or (hasPrefix "SASL" (.Values.external.protocol | default "SASL_SSL")) (eq (get $set "TAILRACE_LISTENER_NAME_EXTERNAL_SSL_CLIENT_AUTH") "required") }}
{{- $needsCertificate := eq (get $set "TAILRACE_LISTENER_NAME_HTTP_SSL_CLIENT_AUTH" | default (get $set "TAILRACE_SSL_CLIENT_AUTH")) "required" }}
{{- $isChosen := or (.Values.admin).secret $needsCertificate (ne (get $set "TAILRACE_HTTP_AUTHENTICATION" | default "auto") "auto") }}
{{- if and $needsLogin (not $isChosen) }}
{{- fail "services.http.type would publish the admin API without a login, although the external listener needs one. Set admin.secret, or http.authentication in config: basic, or none to serve everybody" }}
{{- end }}
{{- end }}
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
    - { name: kafka, port: 9092{{ with ((.Values.services).clients).nodePort }}, nodePort: {{ int . }}{{ end }} }
---
# For browsers, with an Ingress or a load balancer before it: served by stateless nodes, if there are any.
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
  selector:
    {{- include "tailrace.selector" . | nindent 4 }}
    app.kubernetes.io/component: {{ ternary "stateless" "storage" .Values.stateless.enabled }}
  ports:
    - { name: http, port: 8080{{ with ((.Values.services).http).nodePort }}, nodePort: {{ int . }}{{ end }} }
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
    - ports: [{ port: 9092 }, { port: 8080 }{{ if (.Values.external).enabled }}, { port: 9094 }{{ end }}{{ range include "tailrace.externalPorts" . | fromJsonArray }}, { port: {{ int . }} }{{ end }}]
    - from: [{ podSelector: { matchLabels: {{ include "tailrace.selector" . | fromYaml | toJson }} } }]
    {{- with (.Values.networkPolicy).ingress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
