{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
Before an upgrade, a Job checks the new settings with the new image. It has a container for each StatefulSet, with the variables,
Secrets and ConfigMaps of its nodes. They are marked optional, so that the pod starts and the script can name a missing one.
*/}}
{{- define "tailrace.checkScript" -}}
fail() { echo "$* No pod was changed." >&2; exit 2; }
missing() { fail "$* is missing. If this upgrade creates it, set check=keys."; }
# Argo CD runs this hook before the first installation too.
if ! getent hosts {{ include "tailrace.name" . }} > /dev/null && getent hosts kubernetes.default > /dev/null; then
  echo "No pod runs, so the settings are not checked."
  exit
fi
{{- if not .isPartial }}
{{- range .tests }}
{{ . }}
{{- end }}
{{- if .standIn }}
# The upgrade itself may create the certificate.
(
  cd /etc/tailrace-tls &&
    openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=check -keyout tls.key -out tls.crt 2> /dev/null &&
    cp tls.crt {{ .Values.tls.ca | default "ca.crt" }} && cat tls.key tls.crt > {{ .Values.tls.file }}
) || fail "OpenSSL cannot create a certificate."
{{- end }}
{{- end }}
POD_NAME=check-0 ADMIN_PASSWORD=${ADMIN_PASSWORD:-unknown}
{{ include "tailrace.exports" . }}
bin/tailrace check-config{{ if .isPartial }} --keys{{ end }} || fail "The {{ .part }} pods would not start."
{{- end }}

{{/* Takes the chart with a StatefulSet as .nodes. Returns the fields of its container in the Job, and their volumes. */}}
{{- define "tailrace.checkOf" -}}
{{- $template := deepCopy .nodes.spec.template }}
{{- $node := first $template.spec.containers }}
{{- $_ := set . "part" (get .nodes.spec.selector.matchLabels "app.kubernetes.io/component") }}
{{- $_ := set . "isExternal" (include "tailrace.isExternal" .) }}
{{- /* Injectors, such as Vault's, add files that this Job lacks. */}}
{{- $isPartial := or (eq (toString .Values.check) "keys") (regexMatch "inject|vault" (keys ($template.metadata.annotations | default dict) | join " ")) }}
{{- $tests := list }}
{{- range $variable := $node.env }}
  {{- with (.valueFrom).secretKeyRef | default (.valueFrom).configMapKeyRef }}
    {{- if not (or .optional (eq $variable.name "TAILRACE_CLUSTER_BEGIN_NODES")) }}
      {{- $tests = append $tests (printf "grep -qz '^%s=' /proc/$$$$/environ || missing 'The key %s of %s'" $variable.name .key .name) }}
    {{- end }}
    {{- $_ := set . "optional" true }}
  {{- end }}
{{- end }}
{{- range $node.envFrom }}{{ $_ := set (.secretRef | default .configMapRef) "optional" true }}{{ end }}
{{- $sources := dict }}
{{- range $template.spec.volumes }}{{ $_ := set $sources .name . }}{{ end }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- range $index, $mount := $node.volumeMounts }}
  {{- $volume := get $sources .name | default dict | deepCopy }}
  {{- $source := $volume.secret | default $volume.configMap }}
  {{- $isIssued := and (eq .name "tls") (or $.Values.tls.generate $.Values.tls.issuer) }}
  {{- if $isIssued }}{{ $_ := set $ "standIn" true }}{{ end }}
  {{- if or $isIssued (has .name (list "data" "tailrace-rack" "tailrace-founders" "tailrace-remote" "tailrace-backup")) }}
    {{- $volume = dict "emptyDir" dict }}
    {{- $mount = pick . "mountPath" }}
  {{- else if $source }}
    {{- if not $source.optional }}
      {{- $tests = append $tests (printf "ls %s | grep -q . || missing 'The content of %s'" (include "tailrace.word" .mountPath) ($source.secretName | default $source.name)) }}
    {{- end }}
    {{- $_ := set $source "optional" true }}
  {{- else }}
    {{- /* The Job cannot mount this volume. If a setting may refer to it, the Job checks only the keys. */}}
    {{- $isPartial = or $isPartial $node.envFrom (contains (trimSuffix "/" .mountPath) (toJson $node.env)) }}
    {{- $volume = dict }}
  {{- end }}
  {{- if $volume }}
    {{- $name := printf "%s-%d" $.part $index }}
    {{- $volumes = append $volumes (set $volume "name" $name) }}
    {{- $mounts = append $mounts (set $mount "name" $name) }}
  {{- end }}
{{- end }}
{{- $script := include "tailrace.checkScript" (set (set . "tests" $tests) "isPartial" $isPartial) }}
{{- $container := dict "name" .part "command" (list "sh" "-c" $script) "volumeMounts" $mounts }}
{{- dict "container" (merge $container (pick $node "image" "imagePullPolicy" "securityContext" "env" "envFrom")) "volumes" $volumes | toJson }}
{{- end }}

{{- define "tailrace.resources.check" }}
{{- /* Plain "helm template" omits the Job, because "kubectl apply" would change the pods without waiting for it. */}}
{{- if and (ne (toString .Values.check) "never") (int .Values.replicas) (.Capabilities.APIVersions.Has "apps/v1/StatefulSet") }}
{{- $job := include "tailrace.job" (merge (dict "task" "check" "hook" "pre-upgrade" "script" "" "arguments" list) .) | fromYaml }}
{{- $pod := $job.spec.template.spec }}
{{- $containers := list }}
{{- $volumes := list }}
{{- range .rendered }}
{{- if eq .kind "StatefulSet" }}
{{- $check := include "tailrace.checkOf" (set (pick $ "Values" "Release" "Chart") "nodes" .) | fromJson }}
{{- $containers = append $containers (set $check.container "resources" (first $pod.containers).resources) }}
{{- $volumes = concat $volumes $check.volumes }}
{{- include "tailrace.merge" (list $pod (pick .spec.template.spec "securityContext" "imagePullSecrets")) }}
{{- end }}
{{- end }}
{{- $_ := set (set $pod "containers" $containers) "volumes" $volumes }}
{{- $_ := set $job.spec "backoffLimit" 0 }}
{{- /* It runs before the Job that empties nodes. */}}
{{- $_ := set $job.metadata.annotations "helm.sh/hook-weight" "-1" }}
{{ toYaml $job }}
{{- end }}
{{- end }}
