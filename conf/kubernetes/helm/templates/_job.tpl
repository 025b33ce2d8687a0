{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
A hook that runs commands against the cluster. .task names it, .hook says when, and .script gets the connection's options
as "$@", followed by .arguments. Its pod lacks the release's selector labels, so no service sends clients to it.
With .account, the script calls the Kubernetes API as that service account instead.
With .files, it applies that ConfigMap. Its log then names the drift, so Helm is asked to print it, and the Job stays for a day.
*/}}
{{- define "tailrace.job" -}}
{{- $name := include "tailrace.name" . -}}
{{- $pod := .Values.pod | default dict -}}
{{- $given := join " " .arguments -}}
{{- $options := list "-s" (printf "%s-clients:9092" $name) -}}
{{- if and (include "tailrace.tlsSecret" .) (not (has "--tls" .arguments)) }}{{ $options = append $options "--tls" }}{{ end -}}
{{- $trusts := and (not .account) (include "tailrace.tlsSecret" .) (not (contains "ssl.truststore" $given)) -}}
{{- $isAdmin := and (not .account) (.Values.admin).secret (not (regexMatch "--login|--command-config|sasl\\.jaas" $given)) -}}
{{- if $isAdmin }}{{ $options = concat $options (list "--login" (include "tailrace.admin" .)) }}{{ end -}}
{{- /* Other volumes may be attached to a node's machine, or exist only there. */ -}}
{{- $volumes := list }}{{ $mounts := list -}}
{{- range $volume := .Values.volumes }}
{{- if or $volume.secret $volume.configMap }}
{{- $volumes = append $volumes $volume }}
{{- range $.Values.volumeMounts }}{{ if eq .name $volume.name }}{{ $mounts = append $mounts . }}{{ end }}{{ end }}
{{- end }}
{{- end -}}
{{- if $trusts }}
{{- $items := list (dict "key" (.Values.tls.ca | default "ca.crt") "path" "ca.crt") }}
{{- $volumes = append $volumes (dict "name" "tailrace-ca" "secret" (dict "secretName" (include "tailrace.tlsSecret" .) "optional" (not (and .files .Values.tls.generate)) "items" $items)) }}
{{- $mounts = append $mounts (dict "name" "tailrace-ca" "mountPath" "/etc/tailrace-ca" "readOnly" true) }}
{{- end -}}
{{- with .files }}
{{- $volumes = append $volumes (dict "name" "tailrace-setup" "configMap" (dict "name" .)) }}
{{- $mounts = append $mounts (dict "name" "tailrace-setup" "mountPath" "/etc/tailrace-setup" "readOnly" true) }}
{{- end -}}
{{- if .account }}
{{- $pod = merge (dict "serviceAccountName" .account) $pod }}
{{- $volumes = list (include "tailrace.apiVolume" . | fromYaml) }}
{{- $mounts = list (dict "name" "tailrace-api" "mountPath" "/etc/tailrace-api" "readOnly" true) }}
{{- end -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "tailrace.shorten" (list (printf "%s-%s" $name .task) 63) }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  {{- with .hook }}
  annotations:
    helm.sh/hook: {{ . }}
    helm.sh/hook-delete-policy: before-hook-creation{{ if not $.files }},hook-succeeded{{ end }}
    helm.sh/hook-output-log-policy: hook-failed{{ if $.files }},hook-succeeded{{ end }}
  {{- end }}
spec:
  backoffLimit: 2
  {{- if .files }}
  ttlSecondsAfterFinished: 86400
  {{- end }}
  template:
    metadata:
      labels:
        app.kubernetes.io/component: {{ .task }}
        {{- with include "tailrace.podLabels" . }}{{ nindent 8 . }}{{ end }}
      {{- with (.Values.jobs).podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- /* An account that the chart creates may not exist before the upgrade. */}}
      {{- if and (.Values.serviceAccount).name (not .Values.serviceAccount.create) (not $pod.serviceAccountName) }}
      serviceAccountName: {{ .Values.serviceAccount.name }}
      {{- end }}
      {{- if not (hasKey $pod "securityContext") }}
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.openShift }}
        runAsUser: 10001
        {{- end }}
        seccompProfile: { type: RuntimeDefault }
      {{- end }}
      {{- /* The rules that keep nodes apart could leave no machine for this pod. */}}
      {{- with ($pod.affinity).nodeAffinity }}
      affinity: { nodeAffinity: {{ toJson . }} }
      {{- end }}
      {{- with pick $pod "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "runtimeClassName" "schedulerName" "securityContext" "serviceAccountName" "automountServiceAccountToken" "dnsConfig" "hostAliases" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
        - name: {{ .task }}
          image: {{ include "tailrace.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          command:
            - sh
            - -c
            - |
              {{- if $trusts }}
              if [ -s /etc/tailrace-ca/ca.crt ]; then
                set -- -X ssl.truststore.type=PEM -X ssl.truststore.location=/etc/tailrace-ca/ca.crt "$@"
              fi
              {{- end }}
              {{- if $isAdmin }}
              # Drops a final line break, as the nodes do.
              export TAILRACE_PASSWORD="$(printf %s "$ADMIN_PASSWORD")"
              {{- end }}
              {{- .script | trim | nindent 14 }}
            - {{ .task }}
          args: {{ concat $options .arguments | toStrings | toJson }}
          {{- if or $isAdmin .env }}
          env:
            {{- if $isAdmin }}
            - {{ include "tailrace.adminPassword" . }}
            {{- end }}
            {{- with .env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          {{- with (.Values.jobs).resources }}
          resources: {{ toJson . }}
          {{- else }}
          resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 512Mi } }
          {{- end }}
          {{- with $mounts }}
          volumeMounts: {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with $volumes }}
      volumes: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

{{/* Takes the chart, the name of a Job's account, and the resource, the verbs and the object names of its Role. */}}
{{- define "tailrace.jobAccount" -}}
{{- $account := index . 1 }}
{{- with first . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
rules: [{ apiGroups: [""], resources: [{{ index $ 2 }}], resourceNames: {{ toJson (last $) }}, verbs: [{{ index $ 3 }}] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }} }
subjects: [{ kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .Release.Namespace }} }]
{{- end }}
{{- end }}

{{/*
Empties nodes where the chart cannot know if any is removed. A failure then counts only if a pod beyond "replicas" exists:
a broken cluster must not prevent the rollback that repairs it, and before the first installation there is no cluster.
*/}}
{{- define "tailrace.scaleIfNeeded" -}}
{{- $name := include "tailrace.name" . -}}
bin/tailrace scale {{ int .Values.replicas }} "$@" && exit
if ! getent hosts kubernetes.default > /dev/null; then
  echo "DNS does not respond, so it is unknown whether pods would be removed." >&2
  exit 1
fi
for ordinal in $(seq {{ int .Values.replicas }} {{ add .Values.replicas 15 }}); do
  if getent hosts "{{ $name }}-$ordinal.{{ $name }}" > /dev/null; then
    echo "{{ $name }}-$ordinal would be removed, but was not emptied." >&2
    exit 1
  fi
done
echo "Ignoring the failure, as no running pod is removed."
{{- end }}
