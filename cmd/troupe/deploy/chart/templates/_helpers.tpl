{{/* Names, labels and the parts that the members and the Jobs share. */}}

{{- define "troupe.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "troupe.fullname" -}}
{{- $name := include "troupe.name" . -}}
{{- .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name)) -}}
{{- end -}}

{{- define "troupe.namespace" -}}
{{- default .Release.Namespace .Values.namespaceOverride -}}
{{- end -}}

{{- define "troupe.headless" -}}
{{- include "troupe.fullname" . }}-{{ default "headless" .Values.service.headless.servicenameOverride -}}
{{- end -}}

{{/* The DNS name of the headless Service, which is also the domain of the pods. */}}
{{- define "troupe.domain" -}}
{{- include "troupe.headless" . }}.{{ include "troupe.namespace" . }}.svc.{{ .Values.clusterDomain -}}
{{- end -}}

{{- define "troupe.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "troupe.fullname" .) "default" .Values.serviceAccount.create) -}}
{{- end -}}

{{/* Records a warning for NOTES.txt. The argument is (list $ text). */}}
{{- define "troupe.warn" -}}
{{- $values := (first .).Values -}}
{{- $_ := set $values "warnings" (set (default dict $values.warnings) (last .) true) -}}
{{- end -}}

{{/* Renders a value that may contain template expressions. The argument is (list $ value). */}}
{{- define "troupe.render" -}}
{{- $value := index . 1 -}}
{{- $text := kindIs "string" $value | ternary $value (toYaml $value) -}}
{{- if contains "{{" $text }}{{ tpl $text (first .) }}{{ else }}{{ $text }}{{ end -}}
{{- end -}}

{{/* The argument is (list $ component). Members have the component "zookeeper", so that selectors for Bitnami's pods match them. */}}
{{- define "troupe.selector" -}}
app.kubernetes.io/name: {{ include "troupe.name" (first .) | quote }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end -}}

{{- define "troupe.members" -}}
{{- include "troupe.selector" (list . "zookeeper") -}}
{{- end -}}

{{/* The metadata of an object. The argument is a dict with root and name, and optionally component, namespace, labels and annotations. */}}
{{- define "troupe.metadata" -}}
{{- $ := .root -}}
{{- $labels := include "troupe.selector" (list $ (default "zookeeper" .component)) | fromYaml -}}
{{- $_ := set $labels "app.kubernetes.io/managed-by" $.Release.Service -}}
{{- $_ := set $labels "helm.sh/chart" (printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_") -}}
name: {{ .name | quote }}
namespace: {{ default (include "troupe.namespace" $) .namespace | quote }}
labels: {{- include "troupe.render" (list $ (merge $labels (default dict .labels) $.Values.commonLabels)) | nindent 2 }}
{{- with merge (dict) (default dict .annotations) $.Values.commonAnnotations }}
annotations: {{- include "troupe.render" (list $ .) | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Prints the values with the given names that are not empty. The argument is (list $ values name...). */}}
{{- define "troupe.optional" -}}
{{- $root := first . -}}
{{- $values := index . 1 -}}
{{- range $name := slice . 2 }}
{{- with get $values $name }}
{{ include "troupe.render" (list $root (dict $name .)) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The argument is (list $ context). */}}
{{- define "troupe.securityContext" -}}
{{- $root := first . -}}
{{- $context := omit (index . 1) "enabled" -}}
{{- $adapt := dig "compatibility" "openshift" "adaptSecurityContext" "auto" $root.Values.global -}}
{{- if or (eq $adapt "force") (and (eq $adapt "auto") ($root.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
{{- $context = omit $context "fsGroup" "runAsUser" "runAsGroup" -}}
{{- end -}}
securityContext: {{ ternary $context dict (index . 1).enabled | toJson }}
{{- end -}}

{{- define "troupe.podSpec" -}}
serviceAccountName: {{ include "troupe.serviceAccount" . | quote }}
{{- /* The variables that Kubernetes generates for a Service named troupe would be read as settings. */}}
enableServiceLinks: false
{{ include "troupe.securityContext" (list . .Values.podSecurityContext) }}
{{- with concat (default list .Values.global.imagePullSecrets) (default list .Values.image.pullSecrets) }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
  {{- end }}
{{- end }}
{{- include "troupe.optional" (list . .Values "nodeSelector" "tolerations" "priorityClassName" "schedulerName") }}
{{- include "troupe.optional" (list . .Values "hostAliases" "dnsPolicy" "dnsConfig") }}
{{- end -}}

{{- define "troupe.container" -}}
{{- $image := .Values.image -}}
{{- $name := list (default $image.registry .Values.global.imageRegistry) $image.repository | compact | join "/" -}}
image: "{{ $name }}{{ if $image.digest }}@{{ $image.digest }}{{ else }}:{{ default .Chart.AppVersion $image.tag }}{{ end }}"
imagePullPolicy: {{ $image.pullPolicy }}
{{ include "troupe.securityContext" (list . .Values.containerSecurityContext) }}
{{- end -}}

{{/* The argument is (list $ class). */}}
{{- define "troupe.storageClass" -}}
{{- $global := (first .).Values.global -}}
{{- with coalesce $global.storageClass (index . 1) $global.defaultStorageClass -}}
storageClassName: {{ ternary "" . (eq . "-") | quote }}
{{- end -}}
{{- end -}}

{{- define "troupe.affinity" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "troupe.members" . | fromYaml)) -}}
{{- range $kind, $preset := dict "podAffinity" .Values.podAffinityPreset "podAntiAffinity" .Values.podAntiAffinityPreset }}
{{- if eq $preset "hard" }}
{{ $kind }}:
  requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
{{- else if eq $preset "soft" }}
{{ $kind }}:
  preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
{{- end }}
{{- end }}
{{- $node := .Values.nodeAffinityPreset }}
{{- $match := dict "matchExpressions" (list (dict "key" $node.key "operator" "In" "values" $node.values)) }}
{{- if eq $node.type "hard" }}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{{ toJson $match }}]}
{{- else if eq $node.type "soft" }}
nodeAffinity:
  preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: {{ toJson $match }}}]
{{- end }}
{{- end -}}
