{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.resources.scale-down" }}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tailrace.name" .) }}
{{- $removes := and $before (gt (int (dig "spec" "replicas" 0 $before)) (int .Values.replicas)) }}
{{- $drain := .Values.scaleDown.drain }}
{{- $job := dict "Values" .Values "Release" .Release "Chart" .Chart "arguments" (.Values.scaleDown.arguments | default list) "env" .Values.scaleDown.env }}
{{- $ifNeeded := include "tailrace.scaleIfNeeded" . }}
{{- if or (eq $drain "always") (and $removes (eq $drain "auto")) }}
{{- $script := ternary $ifNeeded (printf "exec bin/tailrace scale %d \"$@\"" (int .Values.replicas)) (not $removes) }}
---
# Kubernetes removes the pods with the highest numbers. Before the upgrade, this empties their nodes; it fails, and the upgrade with it, if the data does not
# fit on the others. Give it time: helm upgrade --timeout 2h
{{ include "tailrace.job" (merge (dict "task" "scale" "hook" "pre-upgrade" "script" $script) $job) }}
{{- end }}
{{- /* Only a cluster reports kinds. Without one nothing rolls back, and "kubectl apply" would run this Job, and fail to update it. */}}
{{- if and (ne $drain "never") (int .Values.replicas) (.Capabilities.APIVersions.Has "apps/v1/StatefulSet") }}
---
# Helm runs the hooks of the revision that it returns to, so every revision has this one.
{{ include "tailrace.job" (merge (dict "task" "rollback" "hook" "pre-rollback" "script" $ifNeeded) $job) }}
{{- end }}
{{- end }}
