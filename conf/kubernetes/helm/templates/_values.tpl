{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
Helm reads values as YAML 1.1, so y and no become booleans, 2024_01 and 010 become numbers, and numbers are rounded to 53 bits.
Templates never see the original text, so they can only refuse the result. The schema could do that too, but could not say why.
*/}}
{{- define "tailrace.refuseConverted" }}
{{- range $section, $objects := pick .Values "topics" "users" "quotas" "groups" "schemas" "views" }}
  {{- range $name, $object := $objects }}
    {{- include "tailrace.checkValue" (list (printf "%s[%v]" $section $name) $object true) }}
  {{- end }}
{{- end }}
{{- $others := dict "apply.deleteTopics" (.Values.apply).deleteTopics "apply.deleteRecords" (.Values.apply).deleteRecords }}
{{- $_ := set (set $others "config" .Values.config) "stateless.config" .Values.stateless.config }}
{{- $_ := set $others "admin.user" (.Values.admin).user }}
{{- range $path, $value := $others }}{{ include "tailrace.checkValue" (list $path $value true) }}{{ end }}
{{- end }}

{{/* Takes a path, its value, and whether that must be a text. */}}
{{- define "tailrace.checkValue" }}
{{- $path := first . }}
{{- $value := index . 1 }}
{{- $isText := last . }}
{{- if kindIs "map" $value }}
  {{- $settingsWithNames := `^(schedule\.target|view\.(source|by|columns|claim|members|group|staff))$|\.(name|prefix|topic|audience|client\.id)$` }}
  {{- range $key, $child := $value }}
    {{- if and (regexMatch `\.(types|claim|members)$` $path) (include "tailrace.mayBeConverted" $key) }}
      {{- fail (printf "%s has the key %s, which Helm may have made of another name, such as y or 1.10. Quote the name. If it is right, write a list of \"%s%s...\"" $path $key $key (ternary ":" "=" (hasSuffix "types" $path))) }}
    {{- end }}
    {{- $isName := not (has $key (list "partitions" "replicas" "version" "cluster")) }}
    {{- if regexMatch `(^|\.)(config|limits)$` $path }}{{ $isName = regexMatch $settingsWithNames $key }}{{ end }}
    {{- include "tailrace.checkValue" (list (print $path "." $key) $child $isName) }}
  {{- end }}
{{- else if kindIs "slice" $value }}
  {{- range $index, $item := $value }}
    {{- include "tailrace.checkValue" (list (printf "%s[%d]" $path $index) $item $isText) }}
  {{- end }}
{{- else if and $isText (not (has (kindOf $value) (list "string" "invalid"))) }}
  {{- fail (printf "%s must be a name, but Helm has read it as %s. Quote it, or use --set-string" $path (toJson $value)) }}
{{- else if and (kindIs "float64" $value) (or (ge $value 9007199254740992.0) (le $value -9007199254740992.0)) }}
  {{- fail (printf "%s is so large that Helm rounds it to %.0f. Quote it, or use --set-string" $path $value) }}
{{- end }}
{{- end }}

{{/* Not empty if a key is what Helm makes of a boolean or number. Keys always arrive as texts, whether they had quotes or not. */}}
{{- define "tailrace.mayBeConverted" -}}
{{ if regexMatch `^(true|false|-?(0|[1-9][0-9]*)(\.[0-9]*[1-9])?(e[+-][0-9]+)?|-?\.inf|\.nan)$` . }}true{{ end }}
{{- end }}

{{/* Takes a file, the name of a section, and its objects. Adds them to the file, each under its field "name" or else its key. */}}
{{- define "tailrace.addSection" }}
{{- $section := index . 1 }}
{{- $objects := dict }}
{{- range $key, $object := last . }}
  {{- $name := ($object).name | default $key }}
  {{- if and (not ($object).name) (include "tailrace.mayBeConverted" $key) }}
    {{- fail (printf "%s has the key %s, which Helm may have made of another name, such as no or 2024_01. Quote the name. If it is right, add name: %q to its entry" $section $key $key) }}
  {{- end }}
  {{- if hasKey $objects $name }}{{ fail (printf "%s has two entries with the name %s" $section $name) }}{{ end }}
  {{- if $object }}{{ $_ := unset $object "name" }}{{ end }}
  {{- $_ := set $objects $name $object }}
{{- end }}
{{- $_ := set (first .) $section $objects }}
{{- end }}
