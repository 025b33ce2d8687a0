{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.resources.nodes" }}
{{- $name := include "tailrace.name" . }}
{{- $stateless := include "tailrace.statelessName" . }}
{{- $minReady := ternary .Values.minReadySeconds 10 (hasKey .Values "minReadySeconds") | int }}
{{- if and .Release.IsUpgrade (not (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- $selector := set (include "tailrace.selector" . | fromYaml) "app.kubernetes.io/component" "storage" }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- if deepEqual .spec.selector.matchLabels $selector }}
{{- fail (printf "the name %s would begin an empty cluster, as the volumes belong to %s; set fullnameOverride to that" $name .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- if include "tailrace.createsAccount" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tailrace.serviceAccount" . }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  # All at once: the first alone could not begin a cluster and would never be ready.
  podManagementPolicy: Parallel
  # Load balancers must have added a new pod before the next one sends its browsers away.
  minReadySeconds: {{ $minReady }}
  selector:
    matchLabels:
      {{- include "tailrace.selector" . | nindent 6 }}
      app.kubernetes.io/component: storage
  template:
    {{- include "tailrace.pod" (merge (dict "part" "storage" "resources" .Values.resources) .) | nindent 4 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources: { requests: { storage: {{ include "tailrace.claimSize" . }} } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "tailrace.selector" . | nindent 6 }}
      app.kubernetes.io/component: storage
{{- if .Values.stateless.enabled }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $stateless }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ $minReady }}
  selector:
    matchLabels:
      {{- include "tailrace.selector" . | nindent 6 }}
      app.kubernetes.io/component: stateless
  template:
    {{- include "tailrace.pod" (merge (dict "part" "stateless" "resources" .Values.stateless.resources) .) | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $stateless }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "tailrace.selector" . | nindent 6 }}
      app.kubernetes.io/component: stateless
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $stateless }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: {{ $stateless }} }
  minReplicas: {{ .Values.stateless.minReplicas }}
  maxReplicas: {{ .Values.stateless.maxReplicas }}
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: {{ .Values.stateless.cpuPercent }} } }
    {{- with int .Values.stateless.gatewayMemoryPercent }}
    - type: Pods
      pods: { metric: { name: tailrace_gateway_memory_utilization }, target: { type: AverageValue, averageValue: {{ mul . 10 }}m } }
    {{- end }}
  # Each removal moves browsers, so pods go one at a time.
  behavior:
    scaleDown: { stabilizationWindowSeconds: 600, policies: [{ type: Pods, value: 1, periodSeconds: 60 }] }
{{- end }}
{{- end }}
