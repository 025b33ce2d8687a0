{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.resources.secret" }}
{{- if and (not .Values.clusterSecret) (include "tailrace.isConnected" .) }}
{{- $name := include "tailrace.name" . }}
{{- $before := lookup "v1" "Secret" .Release.Namespace $name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
data:
  cluster-secret: {{ if $before.data }}{{ index $before.data "cluster-secret" }}{{ else }}{{ randAlphaNum 32 | b64enc }}{{ end }}
{{- end }}
{{- end }}
