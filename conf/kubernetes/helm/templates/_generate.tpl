{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
A render without access to Kubernetes cannot look up generated Secrets. It therefore omits them: applying even an empty Secret
would remove the data that an earlier manifest has set. This Job creates the missing Secrets, and keeps the existing ones.
*/}}
{{- define "tailrace.generate" -}}
{{- $name := include "tailrace.name" . -}}
{{- $annotations := dict "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" "argocd.argoproj.io/compare-options" "IgnoreExtraneous" -}}
{{- $metadata := dict "name" "%s" "annotations" $annotations "labels" (.Values.labels | default dict) -}}
{{ include "tailrace.api" . }}
secrets=/api/v1/namespaces/$(cat /etc/tailrace-api/namespace)/secrets
# Reads a Secret, or creates an empty one, and tells Argo CD not to prune it. A Role can limit a server-side apply to names, but not a POST.
load() {
  manifest=$(printf {{ include "tailrace.word" (dict "apiVersion" "v1" "kind" "Secret" "metadata" $metadata | toJson) }} "$1")
  stored=$(api PATCH "$secrets/$1?fieldManager=tailrace&force=true" "$manifest" apply-patch+yaml) || exit
  printf '%s\n' "$stored" | grep -q '"type":"[^"]*"}$' || { echo "The response for the Secret $1 is incomplete." >&2; exit 1; }
}
field() { printf '%s\n' "$stored" | sed -n "s|.*\"$1\":\"\([^\"]*\)\".*|\1|p"; }
# Takes the name of the loaded Secret, and its files. The patch fails if another Job has changed the Secret meanwhile.
store() {
  secret=$1 data=''; shift
  for file; do data="$data,\"$file\":\"$(base64 -w 0 "$file")\""; done
  api PATCH "$secrets/$secret" "{\"metadata\":{\"resourceVersion\":\"$(field resourceVersion)\"},\"data\":{${data#,}}}" > /dev/null || exit
  echo "Filled the Secret $secret."
}
programs=$PWD/bin
cd /dev/shm || exit
{{- if not .Values.clusterSecret }}
load {{ $name }}
if [ -z "$(field cluster-secret)" ]; then
  if "$programs/nc" -z -w 5 {{ $name }} 9092; then
    echo "The Secret {{ $name }} is empty, and the running nodes would reject a new secret." \
      "Copy /etc/tailrace/cluster-secret from a running pod into a Secret, and name that in clusterSecret." >&2
    exit 1
  fi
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
load {{ $name }}-authority
for file in tls.key tls.crt; do field $file | base64 -d > $file; done
authority=existing
if [ ! -s tls.key ]; then
  authority=new
  issue -subj '/CN={{ $name }} CA' -addext keyUsage=critical,keyCertSign -keyout tls.key -out tls.crt
  store {{ $name }}-authority tls.key tls.crt
fi
load {{ $name }}-certificate
names={{ include "tailrace.word" (join "," $alternatives) }}
current=$(field {{ .Values.tls.file }} | base64 -d | openssl x509 -noout -ext subjectAltName 2> /dev/null | sed '1d; s/IP Address/IP/g; s/ //g')
if [ $authority = new ] || [ "$current" != "$names" ] || [ -z "$(field {{ $ca }})" ]; then
  issue -subj /CN={{ $name }}-clients -CA tls.crt -CAkey tls.key -keyout issued.key -out issued.crt \
    -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth -addext "subjectAltName=$names"
  mkdir files && cd files && cat ../issued.key ../issued.crt > {{ .Values.tls.file }} && cp ../tls.crt {{ $ca }} || exit
  store {{ $name }}-certificate {{ .Values.tls.file }} {{ $ca }}
fi
{{- end }}
{{- end }}

{{- define "tailrace.resources.generate" }}
{{- $name := include "tailrace.name" . }}
{{- $secrets := ternary (list $name) list (empty .Values.clusterSecret) }}
{{- if .Values.tls.generate }}{{ $secrets = concat $secrets (list (print $name "-authority") (print $name "-certificate")) }}{{ end }}
{{- if and $secrets (not (include "tailrace.isConnected" .)) }}
{{- $account := print $name "-generate" }}
{{- $access := include "tailrace.jobAccount" (list . $account "secrets" "create, patch" $secrets) | splitList "\n---\n" }}
{{- $job := include "tailrace.job" (merge (dict "task" "generate" "arguments" list "account" $account "script" (include "tailrace.generate" .)) .) }}
{{- range append $access $job }}
{{- $resource := fromYaml . }}
{{- /* Argo CD completes this wave before it changes a pod, or prunes a Secret of an earlier manifest. */}}
{{- $_ := set $resource.metadata "annotations" (dict "argocd.argoproj.io/sync-wave" "-1") }}
---
{{ toYaml $resource }}
{{- end }}
{{- end }}
{{- end }}
