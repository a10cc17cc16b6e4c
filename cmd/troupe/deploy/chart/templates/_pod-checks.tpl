{{/* Refuses a pod that could not start or pass its probes, or that would ignore a mounted file. It warns about a doubtful one. The argument is (list $ podSpec). */}}
{{- define "troupe.checkPod" -}}
{{- $v := (first .).Values -}}
{{- $pod := last . -}}
{{- $server := first $pod.containers -}}

{{- $volumes := list -}}
{{- range concat $pod.volumes (include "troupe.dataVolumes" (first .) | fromJsonArray) }}{{ $volumes = append $volumes .name }}{{ end -}}
{{- range include "troupe.render" (list (first .) (default list $v.extraVolumes)) | fromYamlArray -}}
  {{- if gt (sub (len $volumes) (without $volumes .name | len)) 1 -}}
    {{- fail (printf "the pod has two volumes named %s: rename the one in extraVolumes" .name) -}}
  {{- end -}}
{{- end -}}
{{- $paths := list -}}
{{- range $server.volumeMounts -}}
  {{- $path := clean .mountPath -}}
  {{- $imageDir := "^(/opt/bitnami/zookeeper|/bitnami/zookeeper|/apache-zookeeper[^/]*)?/conf" -}}
  {{- $named := contains $path (toJson (list $server.env $v.configuration)) -}}
  {{- if or (eq (base $path) "zoo.cfg") (regexMatch (print $imageDir `/(java\.env|zookeeper-env\.sh)$`) $path)
    (and (regexMatch (print $imageDir "(/.*jaas|$)") $path) (not $named)) -}}
    {{- fail (printf "extraVolumeMounts mounts %s, but the server reads only the chart's zoo.cfg: %s" $path
      "put the settings into the values configuration and auth, and mount other files elsewhere") -}}
  {{- else if has $path $paths -}}
    {{- fail (printf "two volumes are mounted at %s: change dataLogDir or extraVolumeMounts" $path) -}}
  {{- else if not (has .name $volumes) -}}
    {{- fail (printf "extraVolumeMounts names the volume %s, which is not in extraVolumes" .name) -}}
  {{- end -}}
  {{- if regexMatch (print $imageDir "$") $path -}}
    {{- include "troupe.warn" (list (first $) (printf "the server reads no zoo.cfg or java.env in %s, only the files that you name" $path)) -}}
  {{- end -}}
  {{- $paths = append $paths $path -}}
{{- end -}}

{{- $ports := list -}}
{{- range $server.ports -}}
  {{- if has .containerPort $ports }}{{ fail (printf "containerPorts has the port %v twice" .containerPort) }}{{ end -}}
  {{- $ports = concat $ports (list .name .containerPort) -}}
{{- end -}}
{{- $handlers := dict "customLivenessProbe" $server.livenessProbe "customReadinessProbe" $server.readinessProbe
  "customStartupProbe" $server.startupProbe "lifecycleHooks.postStart" $server.lifecycle.postStart
  "lifecycleHooks.preStop" $server.lifecycle.preStop -}}
{{- range concat (rest $pod.containers) (default list $pod.initContainers) -}}
  {{- if eq .image $server.image }}{{ $_ := set $handlers (print "the container " .name) (dict "exec" .) }}{{ end -}}
{{- end -}}
{{- range $name, $handler := $handlers -}}
  {{- $problem := "" -}}
  {{- with (($handler).exec).command -}}
    {{- $program := first . | toString -}}
    {{- $exists := or $v.image.hasShell (has $program (list "troupe" "/usr/local/bin/troupe")) -}}
    {{- range $paths }}{{ $exists = or $exists (and (hasPrefix (print . "/") (print $program "/")) (ne (ext $program) ".sh")) }}{{ end -}}
    {{- if not $exists -}}
      {{- $problem = printf "%s runs %s, but the image has no shell and no program except troupe: %s" $name $program
        "remove it or, if your own image has that program, set image.hasShell=true" -}}
    {{- end -}}
  {{- end -}}
  {{- with or ($handler).httpGet ($handler).tcpSocket -}}
    {{- $configured := regexMatch (printf `\b%v\b` .port) (toJson (list $server.env $v.configuration)) -}}
    {{- $elsewhere := and (not (kindIs "string" .port)) (or $v.sidecars $configured (hasPrefix "lifecycle" $name)) -}}
    {{- if not (or (has .port $ports) .host $elsewhere) -}}
      {{- $problem = printf "%s uses the port %v, on which the server does not listen: use one of %v" $name .port $ports -}}
    {{- end -}}
  {{- end -}}
  {{- /* Kubelet ignores the failure of a preStop hook. */ -}}
  {{- if and $problem (hasSuffix "preStop" $name) -}}
    {{- include "troupe.warn" (list (first $) $problem) -}}
  {{- else if $problem -}}
    {{- fail $problem -}}
  {{- end -}}
{{- end -}}
{{- $ready := $server.readinessProbe -}}
{{- if and (gt (int $v.replicaCount) 2) (or $ready.tcpSocket (regexMatch "^/livez|/ruok" (dig "httpGet" "path" "" $ready))
  (dig "exec" "command" list $ready | join " " | regexMatch "troupe (--)?version$")) -}}
  {{- include "troupe.warn" (list (first .) (print "customReadinessProbe passes without a quorum, so a rolling update may stop a member "
    "before the previous one is back: use /readyz")) -}}
{{- end -}}

{{- $context := mergeOverwrite (deepCopy $pod.securityContext) $server.securityContext -}}
{{- if and $context.runAsNonRoot (eq (toString $context.runAsUser) "0") -}}
  {{- fail "runAsUser=0 requires containerSecurityContext.runAsNonRoot=false" -}}
{{- end -}}
{{- if and (eq (toString $pod.dnsPolicy) "None") (not ($pod.dnsConfig).nameservers) -}}
  {{- fail "with dnsPolicy=None and no dnsConfig.nameservers the members cannot resolve each other's names: use the cluster's DNS" -}}
{{- else if eq (toString $pod.dnsPolicy) "Default" -}}
  {{- include "troupe.warn" (list (first .) "with dnsPolicy=Default the members find each other only if the nodes resolve the cluster's names") -}}
{{- end -}}
{{- end -}}
