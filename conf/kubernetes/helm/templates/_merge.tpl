{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* Takes an object and a patch, and changes the object. It follows the strategic merge of kubectl, without its schema. */}}
{{- define "tailrace.merge" }}
{{- $target := first . }}
{{- range $key, $value := omit (last .) "$patch" }}
  {{- $old := get $target $key }}
  {{- if kindIs "invalid" $value }}
    {{- $_ := unset $target $key }}
  {{- else if kindIs "map" $value }}
    {{- $order := include "tailrace.mergeOrder" $value }}
    {{- if or (eq $order "replace") (not (kindIs "map" $old)) }}{{ $old = dict }}{{ end }}
    {{- include "tailrace.merge" (list $old $value) }}
    {{- $_ := set $target $key $old }}
    {{- if eq $order "delete" }}{{ $_ := unset $target $key }}{{ end }}
  {{- else if kindIs "slice" $value }}
    {{- include "tailrace.mergeList" (list $target $key $value) }}
  {{- else }}
    {{- $_ := set $target $key $value }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "tailrace.mergeOrder" }}
{{- $order := get . "$patch" }}
{{- if not (has $order (list "" "delete" "replace")) }}{{ fail (printf "merge: $patch must be delete or replace, not %v" $order) }}{{ end }}
{{- $order }}
{{- end }}

{{/* What identifies an item of a list; empty if nothing does. One volume can have several mounts. */}}
{{- define "tailrace.itemName" }}
{{- if kindIs "map" . }}{{ .mountPath | default .name | default (.metadata).name | default "" }}{{ end }}
{{- end }}

{{/* Takes an object, the key of a list in it, and the items to merge into that list. */}}
{{- define "tailrace.mergeList" }}
{{- $key := index . 1 }}
{{- $items := get (first .) $key | default list }}
{{- $isNamed := false }}
{{- range concat $items (last .) }}{{ $isNamed = or $isNamed (include "tailrace.itemName" .) }}{{ end }}
{{- if not (and $isNamed (last .)) }}
  {{- $items = deepCopy (last .) }}
{{- else }}
  {{- range $patch := last . }}
    {{- $name := include "tailrace.itemName" $patch | required (printf "merge: each item of %s needs a name" $key) }}
    {{- $order := include "tailrace.mergeOrder" $patch }}
    {{- $isNew := ne $name "*" }}
    {{- range $items }}{{ $isNew = and $isNew (ne $name (include "tailrace.itemName" .)) }}{{ end }}
    {{- if $isNew }}{{ $items = append $items (pick $patch "name" "mountPath" "metadata" | deepCopy) }}{{ end }}
    {{- $kept := list }}
    {{- range $item := $items }}
      {{- if not (has $name (list "*" (include "tailrace.itemName" $item))) }}
        {{- $kept = append $kept $item }}
      {{- else if ne $order "delete" }}
        {{- /* A variable has either a value or a source. */}}
        {{- if or (eq $order "replace") (eq $key "env") }}{{ $item = pick $item "name" }}{{ end }}
        {{- include "tailrace.merge" (list $item (ternary (omit $patch "name") $patch (eq $name "*"))) }}
        {{- $kept = append $kept $item }}
      {{- end }}
    {{- end }}
    {{- $items = $kept }}
  {{- end }}
{{- end }}
{{- $_ := set (first .) $key $items }}
{{- end }}

{{/* Takes the chart, its resources, and the keys of "merge" that matched one. Jobs and their parts exist only in some upgrades. */}}
{{- define "tailrace.refuseUnusedMerge" }}
{{- $name := include "tailrace.name" (first .) }}
{{- $occasional := list }}
{{- range $kind := list "Job" "ConfigMap" "ServiceAccount" "Role" "RoleBinding" }}
  {{- $occasional = append $occasional $kind }}
  {{- range list "check" "setup" "revert" "scale" "rollback" "volumes" "generate" }}{{ $occasional = append $occasional (printf "%s/%s-%s" $kind $name .) }}{{ end }}
{{- end }}
{{- $ids := list }}
{{- range index . 1 }}{{ $ids = append $ids (printf "%s/%s" .kind .metadata.name) }}{{ end }}
{{- range $key, $patch := (first .).Values.merge }}
  {{- if and $patch (not (hasKey (last $) $key)) (not (has $key $occasional)) }}
    {{- fail (printf "merge: there is no %s; the release has %s" $key (sortAlpha $ids | join ", ")) }}
  {{- end }}
{{- end }}
{{- end }}
