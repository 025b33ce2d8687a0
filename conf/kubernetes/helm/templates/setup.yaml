{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Creates the administrator, and the declared users and topics. The nodes' configuration has the administrator only for PLAIN,
and HTTP needs a SCRAM password. A password that works is not set again, as that would end the tokens that its user has issued.
*/}}
{{- define "tailrace.setup" -}}
# Pods may still start or restart.
retry() {
  attempts=$1; shift
  until "$@"; do
    attempts=$((attempts - 1))
    [ $attempts -gt 0 ] || exit 1
    echo "Retrying in 5 s." >&2
    sleep 5
  done
}
{{- /* The Secrets are optional for Kubernetes, which would otherwise keep the pod waiting until Helm's timeout. */}}
{{- range $index, $name := keys (.Values.users | default dict) | sortAlpha }}
{{- $user := get $.Values.users $name }}
: "${PASSWORD_{{ $index }}:?the Secret {{ $user.secret }} does not exist, or has no key {{ $user.key | default "password" }}}"
{{- end }}
{{- if (.Values.admin).secret }}
set_admin() {
  bin/tailrace users "$@" -X sasl.mechanism=SCRAM-SHA-512 > /dev/null 2>&1 ||
    printf '%s\n' "$TAILRACE_PASSWORD" | bin/tailrace users set {{ include "tailrace.admin" . }} "$@" -X sasl.mechanism=PLAIN
}
set_user() {
  user=$1 password=$(printenv "$2"); shift 2
  TAILRACE_PASSWORD=$password bin/tailrace topics "$@" --login "$user" -X sasl.mechanism=SCRAM-SHA-512 > /dev/null 2>&1 ||
    printf '%s\n' "$password" | bin/tailrace users set "$user" "$@"
}
retry 120 set_admin "$@"
{{- else }}
retry 120 bin/tailrace nodes "$@"
{{- end }}
{{- range $index, $name := keys (.Values.users | default dict) | sortAlpha }}
retry 6 set_user {{ $name }} PASSWORD_{{ $index }} "$@"
{{- range (get $.Values.users $name).allow }}
retry 6 bin/tailrace rules allow {{ $name }} {{ join " " .operations }}
{{- with .topic }} --topic {{ include "tailrace.word" . }}{{ end }}
{{- with .group }} --group {{ include "tailrace.word" . }}{{ end }}
{{- with .transactionalId }} --transactional-id {{ include "tailrace.word" . }}{{ end }}
{{- if .cluster }} --cluster{{ end }} "$@"
{{- end }}
{{- end }}
{{- /* Each command starts a JVM. So topics with equal settings are created together, and a new topic is not altered. */}}
{{- $groups := dict }}
{{- range $name, $topic := .Values.topics }}
{{- $settings := list }}
{{- with ($topic).partitions }}{{ $settings = append $settings (printf "-p %d" (int .)) }}{{ end }}
{{- range $key, $value := ($topic).config }}
{{- $text := ternary (join "," $value) (include "tailrace.text" $value) (kindIs "slice" $value) }}
{{- $settings = append $settings (print "-c " (include "tailrace.word" (print $key "=" $text))) }}
{{- end }}
{{- $key := list ($topic).replicas $settings | toJson }}
{{- $group := get $groups $key | default (dict "names" list "replicas" ($topic).replicas "settings" (join " " $settings)) }}
{{- $_ := set $groups $key (set $group "names" (append $group.names $name)) }}
{{- end }}
{{- range $group := $groups }}
created=$(retry 6 bin/tailrace topics create {{ join " " .names }} --if-not-exists --json {{ with .replicas }}-r {{ int . }} {{ end }}{{ .settings }} "$@") || exit
echo "$created"
{{- if .settings }}
for topic in {{ join " " .names }}; do
  echo "$created" | grep -F "\"topic\":\"$topic\"" | grep -q '"created":true' ||
    retry 6 bin/tailrace topics alter "$topic" {{ .settings }} "$@"
done
{{- end }}
{{- end }}
{{- end }}

{{- if and .Values.users (not (.Values.admin).secret) }}
{{- fail "users needs admin.secret" }}
{{- end }}
{{- if and (or (.Values.admin).secret .Values.topics) (int .Values.replicas) }}
{{- $job := dict "Values" .Values "Release" .Release "Chart" .Chart "arguments" list "env" list }}
{{- if not (.Values.admin).secret }}
{{- $_ := set $job "arguments" (.Values.scaleDown.arguments | default list) }}
{{- $_ := set $job "env" .Values.scaleDown.env }}
{{- end }}
{{- range $index, $name := keys (.Values.users | default dict) | sortAlpha }}
{{- $user := get $.Values.users $name }}
{{- $source := dict "secretKeyRef" (dict "name" $user.secret "key" ($user.key | default "password") "optional" true) }}
{{- $_ := set $job "env" (append $job.env (dict "name" (printf "PASSWORD_%d" $index) "valueFrom" $source)) }}
{{- end }}
{{ include "tailrace.job" (merge (dict "task" "setup" "hook" "post-install,post-upgrade" "script" (include "tailrace.setup" .)) $job) }}
{{- end }}
