{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* Takes a quantity of Kubernetes, such as 1.5Ti. */}}
{{- define "tailrace.bytes" -}}
{{- $unit := regexFind "[kMGTP]i?$|Ki$" (toString .) }}
{{- $factors := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- mulf (toString . | trimSuffix $unit | float64) (get $factors $unit) | int64 }}
{{- end }}

{{- /* The size in the StatefulSet, which cannot change. When storage.size is larger, the Job below enlarges the claims. */}}
{{- define "tailrace.claimSize" -}}
{{- $size := .Values.storage.size }}
{{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tailrace.name" .)).spec }}
{{- $before := (first .volumeClaimTemplates).spec.resources.requests.storage }}
{{- if lt (include "tailrace.bytes" $before | int64) (include "tailrace.bytes" $size | int64) }}{{ $size = $before }}{{ end }}
{{- end }}
{{- $size }}
{{- end }}

{{- define "tailrace.enlarge" -}}
{{ include "tailrace.api" . }}
for claim in {{ join " " .claims }}; do
  path=/api/v1/namespaces/{{ .Release.Namespace }}/persistentvolumeclaims/$claim
  for attempt in $(seq 60); do
    api GET "$path" | grep -q '"phase":"Bound"' && break
    sleep 5
  done
  api PATCH "$path" '{"spec":{"resources":{"requests":{"storage":"{{ include "tailrace.text" .Values.storage.size }}"}}}}' > /dev/null || exit
done
{{- end }}

{{- define "tailrace.resources.volumes" }}
{{- $name := include "tailrace.name" . }}
{{- $claims := list }}
{{- if ne (include "tailrace.claimSize" .) (toString .Values.storage.size) }}
{{- range until (int .Values.replicas) }}
{{- $claim := printf "data-%s-%d" $name . }}
{{- $size := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim | dig "spec" "resources" "requests" "storage" "0" }}
{{- if lt (include "tailrace.bytes" $size | int64) (include "tailrace.bytes" $.Values.storage.size | int64) }}{{ $claims = append $claims $claim }}{{ end }}
{{- end }}
{{- end }}
{{- if $claims }}
{{- $account := print $name "-volumes" }}
{{ include "tailrace.jobAccount" (list . $account "persistentvolumeclaims" "get, patch" $claims) }}
---
{{- $job := dict "Values" .Values "Release" .Release "Chart" .Chart "arguments" list "account" $account "claims" $claims }}
{{ include "tailrace.job" (merge (dict "task" "volumes" "hook" "post-upgrade" "script" (include "tailrace.enlarge" $job)) $job) }}
{{- end }}
{{- end }}
