{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* Addresses that all nodes share. Nothing here depends on "replicas", so scaling changes neither pods nor services. */}}

{{/* "name" or "port"; empty if each pod has a service. */}}
{{- define "tailrace.shared" -}}
{{ if (.Values.external).enabled }}{{ .Values.external.shared | default "" }}{{ end }}
{{- end }}

{{/* By port, node N has this port plus N. */}}
{{- define "tailrace.sharedBase" -}}
{{ ternary (.Values.external.nodePort | default 30000 | int) 9200 (eq (.Values.external.type | default "") "NodePort") }}
{{- end }}

{{/* Takes the values, the name of a section and its first port. Returns the ports of its nodes, as a list. */}}
{{- define "tailrace.nodePorts" -}}
{{- $section := index . 1 }}
{{- $count := (get (first .) $section).maxNodes | default 10 | int }}
{{- if gt (int (first .).replicas) $count }}{{ fail (printf "%s.maxNodes must be at least replicas" $section) }}{{ end }}
{{- untilStep (int (add1 (last .))) (int (add (last .) $count 1)) 1 | toJson }}
{{- end }}

{{- define "tailrace.externalPorts" -}}
{{- if eq (include "tailrace.shared" .) "port" }}
{{- include "tailrace.nodePorts" (list .Values "external" (include "tailrace.sharedBase" .)) }}
{{- else }}[]{{ end }}
{{- end }}

{{/* The value of shared.listeners. */}}
{{- define "tailrace.sharedListeners" -}}
{{- $all := list }}
{{- $external := .Values.external }}
{{- if eq (include "tailrace.shared" .) "name" }}
{{- $port := ternary (include "tailrace.sharedBase" .) "9094" (eq ($external.type | default "") "NodePort") }}
{{- $all = append $all (printf "EXTERNAL://node-{id}.%s:%s" $external.domain $port) }}
{{- end }}
{{- with include "tailrace.externalPorts" . | fromJsonArray }}
{{- $host := $external.host | default (printf "%s.%s" (include "tailrace.name" $) $external.domain) }}
{{- $all = append $all (printf "EXTERNAL://%s:%d-%d" $host (int (first .)) (int (last .))) }}
{{- end }}
{{- if (.Values.portForward).enabled }}
{{- $ports := include "tailrace.nodePorts" (list .Values "portForward" 9100) | fromJsonArray }}
{{- $all = append $all (printf "FORWARD://localhost:9101-%d" (int (last $ports))) }}
{{- end }}
{{- join "," $all }}
{{- end }}
