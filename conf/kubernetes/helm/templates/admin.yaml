{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- if and (.Values.admin).secret (int .Values.replicas) }}
{{- $job := dict "Values" .Values "Release" .Release "Chart" .Chart "arguments" list }}
{{ include "tailrace.job" (merge (dict "task" "admin" "hook" "post-install,post-upgrade" "script" (include "tailrace.createAdmin" .)) $job) }}
{{- end }}
