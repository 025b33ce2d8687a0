# SPDX-License-Identifier: Apache-2.0
{{- $name := include "tailrace.name" . }}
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
