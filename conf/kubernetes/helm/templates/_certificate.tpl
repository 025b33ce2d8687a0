{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "tailrace.certificateNames" -}}
{{- $tls := .Values.tls }}
{{- $name := include "tailrace.name" . }}
{{- $domain := printf "%s.svc.%s" .Release.Namespace ($tls.clusterDomain | default "cluster.local") }}
{{- $hosts := list (printf "*.%s.%s" $name $domain) "localhost" }}
{{- range list (print $name "-clients") (print $name "-http") }}
{{- $hosts = concat $hosts (list . (printf "%s.%s" . $.Release.Namespace) (printf "%s.%s.svc" . $.Release.Namespace) (printf "%s.%s" . $domain)) }}
{{- end }}
{{- if and (.Values.external).enabled .Values.external.domain }}{{ $hosts = append $hosts (print "*." .Values.external.domain) }}{{ end }}
{{- $addresses := list }}
{{- range concat ($tls.names | default list) (ternary (compact (list (.Values.external).host)) list (eq (include "tailrace.shared" .) "port")) }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $hosts = append $hosts . }}{{ end }}
{{- end }}
{{- dict "hosts" $hosts "addresses" $addresses | toJson }}
{{- end }}

{{- define "tailrace.resources.certificate" }}
{{- $tls := .Values.tls }}
{{- if and $tls.generate (or $tls.issuer $tls.secret) }}
{{- fail "tls.generate excludes tls.issuer and tls.secret" }}
{{- end }}
{{- if or $tls.generate $tls.issuer }}
{{- $name := include "tailrace.name" . }}
{{- $secret := include "tailrace.tlsSecret" . }}
{{- $names := include "tailrace.certificateNames" . | fromJson }}
{{- $hosts := $names.hosts }}
{{- $addresses := $names.addresses }}

{{- if $tls.issuer }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
spec:
  secretName: {{ $secret }}
  issuerRef: {{ toJson $tls.issuer }}
  commonName: {{ $name }}-clients
  dnsNames: {{ uniq $hosts | toJson }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  privateKey: { encoding: PKCS8 }
  additionalOutputFormats: [{ type: CombinedPEM }]
{{- else if include "tailrace.isConnected" . }}
{{- /* The authority outlives the release, so clients keep their trust. The certificate is replaced when its names change. */}}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace (print $name "-authority")).data }}
{{- $authority := dict }}
{{- if $stored }}
{{- $authority = buildCustomCert (get $stored "tls.crt") (get $stored "tls.key") }}
{{- else }}
{{- $authority = genCA (print $name " CA") 3650 }}
{{- end }}
{{- $inputs := list $hosts $addresses $authority.Cert $tls.file | toJson | sha256sum }}
{{- $before := lookup "v1" "Secret" .Release.Namespace $secret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-authority
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $authority.Cert }}
  tls.key: {{ b64enc $authority.Key }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  annotations: { checksum/inputs: {{ quote $inputs }} }
data:
  {{ $tls.ca | default "ca.crt" }}: {{ b64enc $authority.Cert }}
  {{- if eq (dig "metadata" "annotations" "checksum/inputs" "" $before) $inputs }}
  {{ $tls.file }}: {{ get $before.data $tls.file }}
  {{- else }}
  {{- $issued := genSignedCert (print $name "-clients") $addresses (uniq $hosts) 3650 $authority }}
  {{ $tls.file }}: {{ print $issued.Key $issued.Cert | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
