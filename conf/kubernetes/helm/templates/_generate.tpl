{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
Without Kubernetes, a template cannot see what an earlier render has generated. It then renders empty Secrets, and this Job fills
them. Each patch names the version that was read, so that of two Jobs only one succeeds.
*/}}
{{- define "tailrace.generate" -}}
{{- $name := include "tailrace.name" . -}}
{{ include "tailrace.api" . }}
secrets=/api/v1/namespaces/$(cat /etc/tailrace-api/namespace)/secrets
load() { stored=$(api GET "$secrets/$1") || exit; }
field() { printf '%s\n' "$stored" | sed -n "s|.*\"$1\":\"\([^\"]*\)\".*|\1|p"; }
# Takes the name of the loaded Secret, and its files.
store() {
  secret=$1 data=''; shift
  for file; do data="$data,\"$file\":\"$(base64 -w 0 "$file")\""; done
  api PATCH "$secrets/$secret" "{\"metadata\":{\"resourceVersion\":\"$(field resourceVersion)\"},\"data\":{${data#,}}}" > /dev/null || exit
  echo "Filled the Secret $secret."
}
cd /dev/shm || exit
{{- if not .Values.clusterSecret }}
load {{ $name }}
if [ -z "$(field cluster-secret)" ]; then
  openssl rand -hex -out cluster-secret 24 || exit
  store {{ $name }} cluster-secret
fi
{{- end }}
{{- if .Values.tls.generate }}
{{- $names := include "tailrace.certificateNames" . | fromJson }}
{{- $alternatives := list }}
{{- range uniq $names.hosts }}{{ $alternatives = append $alternatives (print "DNS:" .) }}{{ end }}
{{- range $names.addresses }}{{ $alternatives = append $alternatives (print "IP:" .) }}{{ end }}
{{- $ca := .Values.tls.ca | default "ca.crt" }}
issue() { openssl req -x509 -newkey rsa:2048 -nodes -days 3650 "$@" || exit; }
load {{ $name }}-ca
for file in authority.key authority.crt; do field $file | base64 -d > $file; done
if [ ! -s authority.key ]; then
  issue -subj '/CN={{ $name }} CA' -addext keyUsage=critical,keyCertSign -keyout authority.key -out authority.crt
  store {{ $name }}-ca authority.key authority.crt
fi
issue -subj /CN={{ $name }}-clients -CA authority.crt -CAkey authority.key -keyout issued.key -out issued.crt \
  -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
  -addext subjectAltName={{ include "tailrace.word" (join "," $alternatives) }}
mkdir files && cd files && cat ../issued.key ../issued.crt > {{ .Values.tls.file }} && cp ../authority.crt {{ $ca }} || exit
load {{ $name }}-certificate
store {{ $name }}-certificate {{ .Values.tls.file }} {{ $ca }}
{{- end }}
{{- end }}

{{- define "tailrace.resources.generate" }}
{{- $name := include "tailrace.name" . }}
{{- $secrets := ternary (list $name) list (empty .Values.clusterSecret) }}
{{- if .Values.tls.generate }}{{ $secrets = concat $secrets (list (print $name "-ca") (print $name "-certificate")) }}{{ end }}
{{- if and $secrets (not (include "tailrace.isConnected" .)) }}
{{- $account := print $name "-generate" }}
{{ include "tailrace.jobAccount" (list . $account "secrets" $secrets) }}
---
{{ include "tailrace.job" (merge (dict "task" "generate" "arguments" list "account" $account "script" (include "tailrace.generate" .)) .) }}
{{- end }}
{{- end }}
