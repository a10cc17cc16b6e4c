{{/* Normalizes .Values in place. Every manifest includes this first, because the order in which Helm renders them is unspecified. */}}
{{- define "troupe.normalize" -}}
{{- /* Helm removes a value that is null, together with its default. Parents precede their children in these lists. */ -}}
{{- $required := `replicaCount clusterDomain image image.repository image.pullPolicy auth auth.client auth.client.required auth.quorum
  auth.quorum.enabled tls tls.client tls.client.auth tls.quorum tls.quorum.auth tickTime initLimit syncLimit preAllocSize maxClientCnxns
  maxSessionTimeout autopurge autopurge.snapRetainCount autopurge.purgeInterval logLevel persistence persistence.enabled
  persistence.accessModes persistence.size persistence.dataLogDir backup backup.every backup.keep backup.persistence
  backup.persistence.size containerPorts containerPorts.client containerPorts.tls containerPorts.follower containerPorts.election
  containerPorts.adminServer containerPorts.metrics service service.type service.ports service.ports.client service.ports.tls
  service.ports.follower service.ports.election networkPolicy networkPolicy.enabled pdb pdb.create metrics metrics.service
  metrics.service.type metrics.service.port podSecurityContext podSecurityContext.enabled containerSecurityContext
  containerSecurityContext.enabled serviceAccount livenessProbe readinessProbe readinessProbe.enabled
  updateStrategy updateStrategy.type` -}}
{{- /* A stored Helm release may have null for these values, which then means the following. */ -}}
{{- $fallbacks := dict "image.pullPolicy" "IfNotPresent" "auth.client.required" false "auth.quorum.enabled" false "tls.client.auth" "need"
  "tls.quorum.auth" "need" "preAllocSize" 0 "maxClientCnxns" 0 "autopurge.snapRetainCount" 3 "autopurge.purgeInterval" 0
  "backup.every" "24h" "backup.keep" "14d" "backup.persistence.size" "20Gi" "containerPorts.tls" 3181 "containerPorts.metrics" 9141
  "service.ports.tls" 3181 "networkPolicy" (dict "enabled" false "allowExternal" true "allowExternalEgress" true)
  "networkPolicy.enabled" false "pdb.create" false "updateStrategy.type" "RollingUpdate" -}}
{{- $maps := `global global.compatibility global.compatibility.openshift auth.internal service.nodePorts service.headless
  metrics.serviceMonitor metrics.prometheusRule startupProbe nodeAffinityPreset scaleDownJob` -}}
{{- $stringMaps := `commonLabels commonAnnotations podLabels podAnnotations nodeSelector persistence.labels persistence.annotations
  service.annotations service.headless.annotations serviceAccount.annotations networkPolicy.ingressNSMatchLabels
  networkPolicy.ingressNSPodMatchLabels metrics.service.annotations metrics.serviceMonitor.additionalLabels
  metrics.serviceMonitor.selector metrics.prometheusRule.additionalLabels scaleDownJob.podLabels scaleDownJob.podAnnotations` -}}
{{- $strings := `image.tag configuration jvmFlags dataLogDir fourlwCommandsWhitelist auth.client.clientUser auth.internal.existingSecret
  backup.keep pdb.maxUnavailable metrics.existingSecret metrics.prometheusRule.file terminationGracePeriodSeconds
  minReadySeconds revisionHistoryLimit` -}}
{{- range list "client" "quorum" -}}
  {{- $strings = print $strings (replace "*" . ` auth.*.serverUsers auth.*.serverPasswords auth.*.existingSecret tls.*.existingSecret
    tls.*.keystorePassword tls.*.truststorePassword`) -}}
{{- end -}}
{{- $booleans := `listenOnAllIPs tls.client.enabled tls.quorum.enabled automountServiceAccountToken serviceAccount.create
  serviceAccount.automountServiceAccountToken` -}}
{{- if not (.Values.metrics).enabled }}{{ $required = regexReplaceAll `metrics\.\S+` $required "" }}{{ end -}}
{{- if not (.Values.metrics).enabled }}{{ $maps = print $maps " metrics.service" }}{{ end -}}
{{- if not (.Values.persistence).enabled }}{{ $required = regexReplaceAll `\spersistence\.(accessModes|size)` $required "" }}{{ end -}}
{{- range $paths := list $required $maps $stringMaps $strings $booleans -}}
  {{- range $path := regexFindAll `\S+` $paths -1 -}}
    {{- $parent := $.Values -}}
    {{- range splitList "." $path | initial }}{{ $parent = get $parent . }}{{ end -}}
    {{- $key := splitList "." $path | last -}}
    {{- $value := index $parent $key -}}
    {{- if eq $paths $required -}}
      {{- if or (kindIs "invalid" $value) (has (toString $value) (list "" "[]")) -}}
        {{- if not (hasKey $fallbacks $path) -}}
          {{- fail (printf "%s must not be null or empty: set it, or remove it from your values to use the default" $path) -}}
        {{- end -}}
        {{- $_ := set $parent $key (get $fallbacks $path) -}}
        {{- include "troupe.warn" (list $ (printf "%s is null or empty, and counts as %s" $path (get $fallbacks $path | toJson))) -}}
      {{- end -}}
    {{- else if eq $paths $maps -}}
      {{- $_ := set $parent $key (default dict $value) -}}
    {{- else if eq $paths $stringMaps -}}
      {{- $map := dict -}}
      {{- range $k, $v := $value }}{{ if not (kindIs "invalid" $v) }}{{ $_ := set $map $k (include "troupe.string" $v) }}{{ end }}{{ end -}}
      {{- $_ := set $parent $key $map -}}
    {{- else if eq $paths $strings -}}
      {{- $_ := set $parent $key (include "troupe.string" $value) -}}
    {{- else -}}
      {{- $_ := set $parent $key (default false $value) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- range .Values.extraEnvVars }}{{ if hasKey . "value" }}{{ $_ := set . "value" (include "troupe.string" .value) }}{{ end }}{{ end -}}
{{- end -}}

{{/* Prints a scalar. Helm reads numbers in a values file as floats, which would otherwise be printed as in 1e+06. */}}
{{- define "troupe.string" -}}
{{- if kindIs "string" . }}{{ . }}{{ else if not (kindIs "invalid" .) }}{{ toJson . }}{{ end -}}
{{- end -}}

{{/* Prints a Kubernetes quantity as a number. */}}
{{- define "troupe.quantity" -}}
{{- $units := dict "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 "Pi" 0x4000000000000 "Ei" 0x1000000000000000 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- if and $unit (not (hasKey $units $unit)) }}{{ fail (printf "invalid quantity %v in resources: use a unit such as Mi or Gi" .) }}{{ end -}}
{{- mulf (toString . | trimSuffix $unit) (get $units $unit | default 1) -}}
{{- end -}}

{{/*
Prints the resources of a container. The defaults are not in values.yaml, because Helm would merge them into the user's. The argument is
(list $ values defaults).
*/}}
{{- define "troupe.resources" -}}
{{- $values := index . 1 -}}
{{- $given := kindIs "map" $values.resources | ternary (default (last .) $values.resources) dict -}}
{{- $resources := include "troupe.render" (list (first .) $given) | fromYaml -}}
{{- range $kind := list "requests" "limits" -}}
  {{- $amounts := default dict (get $resources $kind) -}}
  {{- range $name, $amount := $amounts }}{{ if kindIs "invalid" $amount }}{{ $_ := unset $amounts $name }}{{ end }}{{ end -}}
  {{- if not $amounts }}{{ $_ := unset $resources $kind }}{{ end -}}
{{- end -}}
{{- range $name, $amount := $resources.limits -}}
  {{- $limit := include "troupe.quantity" $amount | float64 -}}
  {{- $request := dig "requests" $name 0 $resources -}}
  {{- if gt (include "troupe.quantity" $request | float64) $limit -}}
    {{- fail (printf "resources requests %v of %s, which exceeds the limit of %v: set both" $request $name $amount) -}}
  {{- else if and (eq $name "memory") $limit (lt $limit 16e6) -}}
    {{- fail (printf "resources.limits.memory is %v, which is too little to start: use a unit such as Mi or Gi" $amount) -}}
  {{- end -}}
{{- end -}}
resources: {{ toJson $resources }}
{{- end -}}

{{/* The default memory limit of a member, which is never less than the heap that ZooKeeper had. */}}
{{- define "troupe.memoryLimit" -}}
{{- $heap := int64 .Values.heapSize -}}
{{- range regexFindAll "-xmx[0-9]+[mg]" (print .Values.jvmFlags " -xmx" .Values.heapSize | lower) -1 -}}
  {{- $heap = regexFind "[0-9]+" . | mul (hasSuffix "g" . | ternary 1024 1) | max $heap -}}
{{- end -}}
{{- if gt $heap 2048 }}{{ $heap }}Mi{{ else }}2Gi{{ end -}}
{{- end -}}
