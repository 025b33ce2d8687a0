{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* Empty if the values name the founders themselves. */}}
{{- define "tailrace.countsClaims" -}}
{{- $isSet := hasKey (.Values.config | default dict) "cluster.begin.nodes" }}
{{- range .Values.env }}{{ $isSet = or $isSet (eq .name "TAILRACE_CLUSTER_BEGIN_NODES") }}{{ end }}
{{- if not $isSet }}true{{ end }}
{{- end }}

{{- /*
Makes every pod that has a claim a founder, so that no second cluster begins while any claim has data. The pod counts them
itself, because "kubectl scale" renders nothing, and Argo CD renders without the cluster. A node with data needs no founders.
*/}}
{{- define "tailrace.countClaims" -}}
{{- $name := include "tailrace.name" . -}}
{{ include "tailrace.api" . }}
count_claims() {
  until claims=$(api GET "/api/v1/namespaces/$(cat /etc/tailrace-api/namespace)/persistentvolumeclaims") &&
    printf '%s\n' "$claims" | grep -q ']}$'
  do
    if bin/nc -z -w 5 {{ $name }}-clients 9092; then
      echo "The claims cannot be listed, so this pod only joins the cluster that runs."
      TAILRACE_CLUSTER_BEGIN_NODES=-1
      return
    fi
    echo "Waiting for the list of claims, as one of them may have a cluster. To do without it, set cluster.begin.nodes in config."
    sleep 5
  done
  last=$(printf '%s\n' "$claims" | grep -o '"name":"data-{{ $name }}-[0-9]\+"' | sed 's/.*-//; s/"//' | sort -n | tail -n 1)
  [ "${last:-0}" -ge "$TAILRACE_CLUSTER_BEGIN_NODES" ] || return 0
  TAILRACE_CLUSTER_BEGIN_NODES=$((last + 1))
  echo "The claim data-{{ $name }}-$last exists. If no cluster runs, a new one begins only when $((last + 1)) pods run without data." \
    "To begin with fewer, delete the claims of the others, and then all pods."
}
{{- end }}

{{- define "tailrace.hasData" -}}
[ -e "${data%%,*}/meta.properties" ] && [ -d "${TAILRACE_METADATA_LOG_DIR:-${data%%,*}}/__cluster_metadata" ]
{{- end }}

{{- /* Counts the claims with a projected token of the pod's account. That may allow more, so the node itself never gets it. */}}
{{- define "tailrace.claimsContainer" -}}
- name: claims
  image: {{ include "tailrace.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
  command: [sh, -c]
  args:
    - |
      trap 'exit 143' TERM
      data=${TAILRACE_LOG_DIRS:-/var/lib/tailrace}
      {{- include "tailrace.countClaims" . | nindent 6 }}
      {{ include "tailrace.hasData" . }} && exit
      count_claims
      printf '%s\n' "$TAILRACE_CLUSTER_BEGIN_NODES" > /etc/tailrace-founders/nodes
  env:
    {{- include "tailrace.env" . | trim | nindent 4 }}
  resources: {{ toJson .resources }}
  volumeMounts:
    - { name: data, mountPath: /var/lib/tailrace, readOnly: true }
    - { name: tailrace-api, mountPath: /etc/tailrace-api, readOnly: true }
    - { name: tailrace-founders, mountPath: /etc/tailrace-founders }
    {{- with .Values.volumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

{{- /* Without a count, the data was lost after the pod began. The node then only joins a cluster that runs. */}}
{{- define "tailrace.readClaims" -}}
if ! { {{ include "tailrace.hasData" . }}; }; then
  founders=$(cat /etc/tailrace-founders/nodes || echo -1)
  [ "$founders" -le "$TAILRACE_CLUSTER_BEGIN_NODES" ] ||
    echo "The claim data-{{ include "tailrace.name" . }}-$((founders - 1)) exists. The log of the container claims has the consequences."
  TAILRACE_CLUSTER_BEGIN_NODES=$founders
fi
{{- end }}

{{- define "tailrace.resources.founders" }}
{{- $name := print (include "tailrace.name" .) "-founders" }}
# The minimum number of founders. It is not in the pod template, where a change would restart all pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
data:
  nodes: "{{ int .Values.replicas | default 3 }}"
{{- if include "tailrace.countsClaims" . }}
{{- if not (include "tailrace.ownAccount" .) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
# A projected token is always one of the pod's account. Here that is the default one, which can carry the secrets for pulling
# images, and must not get further permissions. So pods keep it, and mount this token.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
  annotations: { kubernetes.io/service-account.name: {{ $name }} }
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
rules: [{ apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "tailrace.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ include "tailrace.ownAccount" . | default $name }} }]
{{- end }}
{{- end }}
