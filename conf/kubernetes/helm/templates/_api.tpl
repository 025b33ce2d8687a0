{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
Defines the shell function "api METHOD PATH [PATCH [TYPE]]", which prints the response of the Kubernetes API, or fails with it.
The image has OpenSSL but neither kubectl nor curl, and a second image would have to be mirrored and kept up to date.
*/}}
{{- define "tailrace.api" -}}
api() {
  response=$(printf '%s %s HTTP/1.0\r\nAuthorization: Bearer %s\r\nContent-Type: application/%s\r\nContent-Length: %s\r\n\r\n%s' \
      "$1" "$2" "$(cat /etc/tailrace-api/token)" "${4:-merge-patch+json}" "${#3}" "$3" |
    timeout 30 openssl s_client -quiet -verify_quiet -verify_return_error -CAfile /etc/tailrace-api/ca.crt -no-CApath -no-CAstore \
      -verify_hostname kubernetes.default.svc -connect kubernetes.default.svc:443 2>&1)
  case $response in
    'HTTP/1.'?' 20'[01]' '*) printf '%s\n' "$response" ;;
    *) printf '%s %s failed: %s\n' "$1" "$2" "$response" >&2; return 1 ;;
  esac
}
{{- end }}

{{/* The credentials of "api". Only the container that calls it mounts them. */}}
{{- define "tailrace.apiVolume" -}}
name: tailrace-api
projected:
  sources:
    - serviceAccountToken: { path: token }
    - configMap: { name: kube-root-ca.crt }
    - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
{{- end }}

{{- define "tailrace.rackLabel" -}}
{{ .Values.racks.label | default "topology.kubernetes.io/zone" }}
{{- end }}

{{/* Writes the zone of the pod's machine to a file. Before Kubernetes 1.35, a pod cannot get it as a variable. */}}
{{- define "tailrace.rackContainer" -}}
{{- $label := include "tailrace.rackLabel" . -}}
- name: rack
  image: {{ include "tailrace.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
  command:
    - sh
    - -c
    - |
      {{- include "tailrace.api" . | nindent 6 }}
      machine=$(api GET "/api/v1/nodes/$MACHINE") || exit
      rack=$(printf %s "$machine" | sed -n 's|.*"labels":{[^}]*"{{ $label }}":"\([^"]*\)".*|\1|p')
      [ -n "$rack" ] || { echo "The machine $MACHINE has no label {{ $label }}." >&2; exit 1; }
      echo "$rack" > /etc/tailrace-rack/rack
  env: [{ name: MACHINE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
  terminationMessagePolicy: FallbackToLogsOnError
  resources: {{ toJson .resources }}
  volumeMounts:
    - { name: tailrace-api, mountPath: /etc/tailrace-api, readOnly: true }
    - { name: tailrace-rack, mountPath: /etc/tailrace-rack }
{{- end }}
