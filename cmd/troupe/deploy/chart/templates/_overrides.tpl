{{/* The server settings that the user passes in configuration, jvmFlags and environment variables. */}}

{{/* Prints a key or a variable without its prefix, case and separators, which is how the server compares them. */}}
{{- define "troupe.bareKey" -}}
{{- $key := regexReplaceAll `^(zookeeper\.|(ZOO|TROUPE)_(CFG_)?)|[._-]` . "" | lower -}}
{{- $aliases := dict "enableadminserver" "adminenableserver" "adminserverenabled" "adminenableserver"
  "adminserverportnumber" "adminserverport" "port" "clientport" "portnumber" "clientport" "tlsportnumber" "secureclientport"
  "prometheusmetricsportnumber" "metricsproviderhttpport" "serverid" "myid" "serverusers" "saslusers" "serverpasswords" "saslpasswords"
  "tlsclientauth" "sslclientauth" -}}
{{- and (regexMatch "^(ZOO|TROUPE)_" .) (get $aliases $key) | default $key -}}
{{- end -}}

{{/*
Prints a JSON object that maps each bare key to its effective setting, with the fields source, name and value. The value of a variable
that has valueFrom is a reference of the form $(NAME).
*/}}
{{- define "troupe.overrides" -}}
{{- $variables := dict -}}
{{- range $kind, $source := dict "ConfigMap" "extraEnvVarsCM" "Secret" "extraEnvVarsSecret" -}}
  {{- with get $.Values $source -}}
    {{- range $name, $value := (lookup "v1" $kind (include "troupe.namespace" $) (tpl . $)).data -}}
      {{- $_ := set $variables $name (list $source (eq $kind "Secret" | ternary (b64dec $value) $value)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- with .Values.jvmFlags }}{{ $_ := set $variables "JVMFLAGS" (list "jvmFlags" .) }}{{ end -}}
{{- range include "troupe.render" (list . (default list .Values.extraEnvVars)) | fromYamlArray -}}
  {{- $_ := set $variables .name (list "extraEnvVars" (empty .valueFrom | ternary (default "" .value) (printf "$(%s)" .name))) -}}
{{- end -}}

{{- /* Each list holds pairs of a source and a line. The lists are in the order of increasing precedence. */ -}}
{{- $java := list }}{{ $file := list }}{{ $environment := list -}}
{{- range splitList "\n" (regexReplaceAll `\\\n\s*` (tpl .Values.configuration .) "") -}}
  {{- $file = append $file (list "configuration" (trim .)) -}}
{{- end -}}
{{- range $name := keys $variables | sortAlpha | reverse -}}
  {{- $source := get $variables $name | first -}}
  {{- $value := get $variables $name | last | toString | trim -}}
  {{- if regexMatch "^((SERVER_)?JVMFLAGS|(JDK_|_)JAVA_OPTIONS|JAVA_TOOL_OPTIONS|JAVA_OPTS|KAFKA_.*OPTS|EXTRA_ARGS)$" $name -}}
    {{- range regexFindAll `-D\S+` $value -1 }}{{ $java = append $java (list $source (regexReplaceAll `^-D|["']` . "")) }}{{ end -}}
  {{- else if regexMatch "^(ZOO|TROUPE)_CFG_EXTRA$" $name -}}
    {{- range regexFindAll `\S+` $value -1 }}{{ $environment = append $environment (list $source .) }}{{ end -}}
  {{- else if and $value (regexMatch "^(ZOO|TROUPE_)" $name) -}}
    {{- $environment = append $environment (list $source (printf "%s=%s" $name $value)) -}}
  {{- end -}}
{{- end -}}
{{- $settings := dict -}}
{{- range $pair := concat $java $file $environment -}}
  {{- with regexFind `^[^#!=:\s]+` (last $pair) -}}
    {{- $value := regexReplaceAll `^\s*[=:]?\s*` (last $pair | trimPrefix .) "" -}}
    {{- $_ := set $settings (include "troupe.bareKey" .) (dict "source" (first $pair) "name" . "value" $value) -}}
  {{- end -}}
{{- end -}}
{{- toJson $settings -}}
{{- end -}}

{{/* Prints the value that the user has given to a key, if any. The argument is (list $ key). */}}
{{- define "troupe.override" -}}
{{- include "troupe.overrides" (first .) | fromJson | dig (include "troupe.bareKey" (last .)) "value" "" -}}
{{- end -}}

{{/* Refuses the settings that would break the pods or lose a protection. It warns about those with which the pods still work. */}}
{{- define "troupe.checkOverrides" -}}
{{- $v := .Values -}}
{{- $ports := $v.containerPorts -}}
{{- $settings := include "troupe.overrides" . | fromJson -}}
{{- $on := "true|yes|1" -}}
{{- $wildcard := `|0\.0\.0\.0|\[?::\]?` -}}
{{- $server := first (include "troupe.pod" . | fromYaml).spec.containers -}}
{{- $probed := false -}}
{{- range list $server.livenessProbe $server.readinessProbe $server.startupProbe | compact -}}
  {{- $probed = or $probed (has (toString (or .httpGet .tcpSocket dict).port) (list "http-admin" (toString $ports.adminServer))) -}}
{{- end -}}
{{- /* The volume of another chart may have its data in the directory that the setting names. */ -}}
{{- $name := include "troupe.fullname" . -}}
{{- $takeover := and (lookup "v1" "PersistentVolumeClaim" (include "troupe.namespace" .) (printf "data-%s-0" $name))
  (not (dig "metadata" "annotations" "troupe/fixed" "" (lookup "v1" "ConfigMap" (include "troupe.namespace" .) $name))) -}}
{{- $replacesUsers := regexMatch "TROUPE_" (print ($settings.saslusers).name ($settings.saslpasswords).name) -}}
{{- /* A rule consists of a pattern for the keys, a pattern for their allowed values, whether it refuses other values, and the reason. */ -}}
{{- $rules := list
  (list `(server|group|weight)\d+|servers|dynamicconfigfile` "" true "the chart manages the members")
  (list "join|joinaddress|bootstrapexpect" "" false "the chart manages the members")
  (list "myid" (eq (int $v.replicaCount) 1 | ternary "1" "") true "pod N is server N+1")
  (list "peertype" "participant" true "every pod must be a voter")
  (list "datadir" "/data/data" $takeover "the data is always in /data/data on the data volume")
  (list "saslusers|saslpasswords" "" (or $replacesUsers (not $v.auth.client.enabled)) "auth.client sets the users")
  (list "confdir|zoocfgdir|zoocfg" "" true "the server reads only the chart's zoo.cfg, to which the value configuration adds lines")
  (list "clientport" $ports.client true "containerPorts.client sets that port")
  (list "secureclientport" $ports.tls $v.tls.client.enabled "containerPorts.tls sets that port")
  (list "adminserverport" $ports.adminServer true "the probes use containerPorts.adminServer")
  (list "adminenableserver" $on $probed "the probes and the preStop hook need the admin server, which networkPolicy closes to other pods")
  (list "adminserveraddress" (print $wildcard `|\$\(.*`) $probed "the probes and the preStop hook use the pod's address")
  (list "(secure)?clientportaddress" $wildcard false "clients and Jobs use the pod's address, and commands in the pod use localhost")
  (list "adminonclientport" $on false "scaling down and rollbacks need operator commands on the client port")
  (list "reconfigenabled" (print $on `|\$\(.*`) true "members join by reconfiguration")
  (list "leaderserves" $on $probed "the leader's pod never passes /readyz") -}}
{{- if eq (dig "adminforcehttps" "value" "" $settings | lower) "true" -}}
  {{- $rules = append $rules (list "adminneedclientauth" "false" $probed "the probes and the preStop hook have no client certificate") -}}
{{- end -}}
{{- if not (or $v.tls.quorum.enabled $settings.sslquorumkeystorelocation $settings.tlsquorumkeystorefile) -}}
  {{- $rules = concat $rules (list
    (list "adminforcehttps|sslquorum" "false" true "that needs the certificate of tls.quorum")
    (list "adminportunification" "false" false "that needs the certificate of tls.quorum")) -}}
{{- end -}}
{{- if $v.metrics.enabled -}}
  {{- $rules = concat $rules (list
    (list "metricsproviderhttpport" $ports.metrics false "Prometheus scrapes containerPorts.metrics")
    (list "metricsproviderhttphost" $wildcard false "Prometheus scrapes the pod's address")
    (list "metricsproviderclassname" ".*prometheus.*" false "metrics.enabled needs the Prometheus provider")) -}}
{{- end -}}
{{- range $key, $setting := $settings -}}
  {{- range $rules -}}
    {{- if and (regexMatch (printf "^(%s)$" (first .)) $key) (not (regexMatch (printf "(?i)^(%v)$" (index . 1)) $setting.value)) -}}
      {{- $text := printf "%s sets %s, but %s: remove that setting" $setting.source $setting.name (last .) -}}
      {{- if index . 2 }}{{ fail $text }}{{ else }}{{ include "troupe.warn" (list $ $text) }}{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- with ($settings.datalogdir).value -}}
  {{- $log := print . "/" -}}
  {{- $mounted := contains "$(" $log -}}
  {{- range $server.volumeMounts -}}
    {{- $mounted = or $mounted (and (not .readOnly) (hasPrefix (print (clean .mountPath) "/") $log)) -}}
  {{- end -}}
  {{- if not $mounted -}}
    {{- fail (printf "%s puts the transaction log in %s, which is on no volume: use the value dataLogDir" $settings.datalogdir.source .) -}}
  {{- end -}}
{{- end -}}
{{- $min := dig "minsessiontimeout" "value" (dig "ticktime" "value" $v.tickTime $settings | mul 2) $settings | int64 -}}
{{- $max := dig "maxsessiontimeout" "value" $v.maxSessionTimeout $settings | int64 -}}
{{- if lt 0 $max | and (lt $max $min) -}}
  {{- fail (printf "maxSessionTimeout must be at least the minimum session timeout, %d, which is twice tickTime by default" $min) -}}
{{- end -}}
{{- end -}}
