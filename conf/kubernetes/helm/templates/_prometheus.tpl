{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.resources.prometheus" }}
{{- $prometheus := .Values.prometheus | default dict }}
{{- $labels := merge dict ($prometheus.labels | default dict) (include "tailrace.labels" . | fromYaml) }}
{{- if $prometheus.podMonitor }}
{{- $endpoint := merge (deepCopy ($prometheus.endpoint | default dict)) (dict "port" "http" "path" "/metrics" "scheme" (ternary "http" "https" (empty (include "tailrace.tlsSecret" .)))) }}
{{- /* The alerts expect this job, and tell releases apart by the label tailrace_cluster. */}}
{{- $job := dict "action" "replace" "targetLabel" "job" "replacement" "tailrace" }}
{{- $cluster := dict "action" "replace" "targetLabel" "tailrace_cluster" "replacement" (printf "%s/%s" .Release.Namespace (include "tailrace.name" .)) }}
{{- $_ := set $endpoint "relabelings" (concat (list $job $cluster) ($endpoint.relabelings | default list)) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "tailrace.name" . }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "tailrace.selector" . | nindent 6 }}
  podMetricsEndpoints: {{- list $endpoint | toYaml | nindent 4 }}
{{- end }}
{{- if $prometheus.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tailrace.name" . }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- .Files.Get "files/prometheus-alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- end }}
