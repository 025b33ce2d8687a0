{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.resources.external" }}
{{- if (.Values.external).enabled }}
{{- $name := include "tailrace.name" . }}
{{- $external := .Values.external }}
{{- $type := $external.type | default "LoadBalancer" }}
{{- if and (hasSuffix "SSL" ($external.protocol | default "SASL_SSL")) (not (include "tailrace.tlsSecret" .)) }}
{{- fail "external.protocol uses TLS, which needs tls.secret, tls.generate or tls.issuer" }}
{{- end }}
{{- $shared := include "tailrace.shared" . }}
{{- if and (eq $shared "name") (not (and $external.domain (hasSuffix "SSL" ($external.protocol | default "SASL_SSL")))) }}
{{- fail "external.shared name needs external.domain and a protocol with TLS: nodes advertise node-N.DOMAIN" }}
{{- else if and (eq $shared "port") (not (or $external.host $external.domain)) }}
{{- fail "external.shared port needs external.host or external.domain" }}
{{- else if and (not $shared) (eq $type "LoadBalancer") (not $external.domain) }}
{{- fail "external.type LoadBalancer needs external.domain: pods advertise POD.DOMAIN" }}
{{- end }}
{{- /* 0 is the service to bootstrap from; the others are node ids. */}}
{{- range $node := until (ternary (int (add1 .Values.replicas)) 1 (empty $shared)) }}
{{- $target := ternary $name (printf "%s-%d" $name (sub $node 1)) (eq $node 0) }}
{{- $annotations := deepCopy ($external.annotations | default dict) }}
{{- if $external.domain }}
{{- $_ := set $annotations "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" (ternary "*" $target (eq $shared "name")) $external.domain) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tailrace.shorten" (list (printf "%s-external" $target) 63) }}
  labels: {{- include "tailrace.labels" $ | nindent 4 }}
  {{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- if and (eq $type "LoadBalancer") $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson $external.loadBalancerSourceRanges }}
  {{- end }}
  {{- if $external.trafficPolicy }}
  externalTrafficPolicy: {{ $external.trafficPolicy }}
  {{- else if or $node (and $shared (eq $type "LoadBalancer")) }}
  # Keeps the clients' addresses, for rules and quotas.
  externalTrafficPolicy: Local
  {{- end }}
  {{- if $node }}
  # A node can lead partitions before all its replicas are in sync and its pod is ready.
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- if $shared }}
    {{- include "tailrace.frontSelector" $ | nindent 4 }}
    {{- else }}
    {{- include "tailrace.selector" $ | nindent 4 }}
    app.kubernetes.io/component: storage
    {{- end }}
    {{- if $node }}
    statefulset.kubernetes.io/pod-name: {{ $target }}
    {{- end }}
  ports:
    - name: external
      port: 9094
      targetPort: 9094
      {{- if eq $type "NodePort" }}
      nodePort: {{ add ($external.nodePort | default 30000) $node }}
      {{- end }}
    {{- range $index, $port := include "tailrace.externalPorts" $ | fromJsonArray }}
    - { name: node-{{ add1 $index }}, port: {{ int $port }}{{ if eq $type "NodePort" }}, nodePort: {{ int $port }}{{ end }} }
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
