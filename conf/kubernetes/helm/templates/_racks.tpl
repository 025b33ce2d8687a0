{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.resources.racks" }}
{{- if (.Values.racks).enabled }}
{{- $role := printf "%s:%s:racks" .Release.Namespace (include "tailrace.name" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ quote $role }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
rules: [{ apiGroups: [""], resources: [nodes], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ quote $role }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }} }
subjects:
  - kind: ServiceAccount
    name: {{ (.Values.pod).serviceAccountName | default (include "tailrace.serviceAccount" .) }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
{{- end }}
