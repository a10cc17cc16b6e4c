{{/* Refuses values that would lose data, split the ensemble or drop a protection. values.schema.json refuses unknown values. */}}

{{- define "troupe.checkValues" -}}
{{- $v := .Values -}}
{{- $unsupported := dict
  "existingConfigmap" "put the lines of its zoo.cfg into the value configuration"
  "zooServers" "the members find each other through the headless Service; remove the value"
  "args" "use the values configuration and extraEnvVars" -}}
{{- range $name, $remedy := $unsupported -}}
  {{- if get $v $name }}{{ fail (printf "%s is not supported: %s" $name $remedy) }}{{ end -}}
{{- end -}}
{{- if without (default list $v.command) "/scripts/setup.sh" -}}
  {{- fail "command is not supported, because the image has no shell: use the values configuration and extraEnvVars" -}}
{{- end -}}
{{- if ($v.diagnosticMode).enabled -}}
  {{- fail "diagnosticMode is not supported, because the image has no shell: use kubectl debug" -}}
{{- end -}}
{{- if ($v.volumePermissions).enabled -}}
  {{- fail "volumePermissions is not supported: use podSecurityContext.fsGroup, or change the owner in initContainers" -}}
{{- end -}}
{{- if ne (default "none" $v.resourcesPreset) "none" -}}
  {{- fail "resourcesPreset is not supported: remove it, and set requests and limits in the value resources" -}}
{{- end -}}
{{- if ne (int (default 1 $v.minServerId)) 1 -}}
  {{- fail "minServerId must be 1, because pod N is server N+1: move other ensembles with a live migration (troupe help migration)" -}}
{{- end -}}
{{- if ne (default "Parallel" $v.podManagementPolicy) "Parallel" -}}
  {{- fail "podManagementPolicy must be Parallel, because a pod needs the other pods to become ready" -}}
{{- end -}}
{{- if not (dig "publishNotReadyAddresses" true $v.service.headless) -}}
  {{- fail "service.headless.publishNotReadyAddresses must be true, because the members must find each other before they are ready" -}}
{{- end -}}
{{- if regexMatch "(^|/)zookeeper$" $v.image.repository -}}
  {{- fail (printf "image.repository is %s, which is a ZooKeeper image: set it to your Troupe image" $v.image.repository) -}}
{{- end -}}
{{- if gt (len (include "troupe.fullname" .)) 52 -}}
  {{- fail "the name of the StatefulSet is longer than 52 characters: shorten the release name, or set fullnameOverride" -}}
{{- end -}}
{{- if not (or $v.readinessProbe.enabled $v.customReadinessProbe) -}}
  {{- fail "readinessProbe.enabled must be true: without the probe, a rolling update stops a member before the previous one is back" -}}
{{- end -}}
{{- $unavailable := ($v.updateStrategy.rollingUpdate).maxUnavailable | default 1 | toString -}}
{{- if hasSuffix "%" $unavailable }}{{ $unavailable = div (trimSuffix "%" $unavailable | mul $v.replicaCount | add 99) 100 }}{{ end -}}
{{- if gt (int $unavailable) 1 -}}
  {{- include "troupe.warn" (list . "updateStrategy.rollingUpdate.maxUnavailable is lowered to 1, because more can take the quorum") -}}
{{- end -}}
{{- range list (include "troupe.fullname" .) (include "troupe.headless" .) -}}
  {{- if not (regexMatch "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" .) -}}
    {{- fail (printf "%s is not a valid name for a Service: set fullnameOverride or service.headless.servicenameOverride" .) -}}
  {{- end -}}
{{- end -}}
{{- if and $v.nodeAffinityPreset.type (not $v.affinity) (not (and $v.nodeAffinityPreset.key $v.nodeAffinityPreset.values)) -}}
  {{- fail "nodeAffinityPreset.type requires nodeAffinityPreset.key and nodeAffinityPreset.values" -}}
{{- end -}}
{{- if and (eq (toString $v.podAffinityPreset) "hard") (eq (toString $v.podAntiAffinityPreset) "hard") (not $v.affinity)
  (gt (int $v.replicaCount) 1) -}}
  {{- fail "podAffinityPreset and podAntiAffinityPreset cannot both be hard, because only one pod could be scheduled" -}}
{{- end -}}

{{- if not (or $v.persistence.enabled $v.persistence.allowDataLoss) -}}
  {{- fail "persistence.enabled=false loses all data when the pods are replaced: to accept that, set persistence.allowDataLoss=true" -}}
{{- end -}}
{{- if and (gt (int $v.replicaCount) 1) (or $v.persistence.existingClaim $v.persistence.dataLogDir.existingClaim) -}}
  {{- fail "an existingClaim in persistence requires replicaCount=1, because members cannot share a data directory" -}}
{{- end -}}
{{- if and $v.backup.persistence.perMember $v.backup.persistence.existingClaim -}}
  {{- fail "backup.persistence.perMember and backup.persistence.existingClaim exclude each other: set only one" -}}
{{- end -}}
{{- with ($v.backup.encryption).existingSecret -}}
  {{- $secret := lookup "v1" "Secret" (include "troupe.namespace" $) (tpl . $) -}}
  {{- if and $secret (not (dig "data" "backup.key" "" $secret)) -}}
    {{- fail "the Secret in backup.encryption.existingSecret lacks the key backup.key, without which the server does not start" -}}
  {{- end -}}
{{- end -}}
{{- if ($v.backup.s3).url -}}
  {{- if not $v.backup.enabled }}{{ fail "backup.s3.url has no effect without backup.enabled=true" }}{{ end -}}
  {{- if or $v.backup.persistence.perMember $v.backup.persistence.existingClaim -}}
    {{- fail "backup.s3.url replaces the backup volume: remove backup.persistence.perMember and backup.persistence.existingClaim" -}}
  {{- end -}}
  {{- if and $v.networkPolicy.enabled (not (or $v.networkPolicy.allowExternalEgress $v.networkPolicy.extraEgress)) -}}
    {{- fail "the NetworkPolicy would block backup.s3.url: allow the store in networkPolicy.extraEgress" -}}
  {{- end -}}
{{- end -}}

{{- $client := $v.auth.client -}}
{{- if and $client.enabled (not (or $client.clientUser $client.serverUsers)) -}}
  {{- fail "auth.client.enabled requires a user: set auth.client.clientUser or auth.client.serverUsers" -}}
{{- end -}}
{{- range regexFindAll "[^,; ]+" (default $client.clientUser $client.serverUsers) -1 -}}
  {{- if and $client.enabled (or (eq . "troupe-admin") (and (eq . "troupe-metrics") (include "troupe.metricsSecret" $))) -}}
    {{- fail (printf "auth.client names %s, which is the chart's own user" .) -}}
  {{- end -}}
{{- end -}}
{{- range $kind := list "client" "quorum" -}}
  {{- $auth := get $v.auth $kind -}}
  {{- $users := regexFindAll "[^,; ]+" $auth.serverUsers -1 -}}
  {{- if and $auth.enabled $auth.serverPasswords (ne (len $users) (len (regexFindAll "[^,; ]+" $auth.serverPasswords -1))) -}}
    {{- fail (printf "auth.%s.serverPasswords must have one password for each user in auth.%s.serverUsers" $kind $kind) -}}
  {{- end -}}
  {{- if and $auth.enabled $users (eq $kind "quorum") (not (has (default "member" $auth.learnerUser) $users)) -}}
    {{- fail "auth.quorum.serverUsers must include auth.quorum.learnerUser, or the members reject each other" -}}
  {{- end -}}
  {{- $tls := get $v.tls $kind -}}
  {{- if and $tls.enabled (not (or $tls.autoGenerated $tls.existingSecret)) -}}
    {{- fail (printf "tls.%s.enabled requires a certificate: set tls.%s.existingSecret or tls.%s.autoGenerated" $kind $kind $kind) -}}
  {{- end -}}
{{- end -}}
{{- if and $v.service.disableBaseClientPort (not (and $v.tls.client.enabled $v.networkPolicy.enabled)) -}}
  {{- fail "service.disableBaseClientPort requires tls.client.enabled, and networkPolicy.enabled to close the plaintext port" -}}
{{- end -}}

{{- if and $v.pdb.minAvailable (trimPrefix "0" $v.pdb.maxUnavailable) -}}
  {{- fail "pdb.minAvailable and pdb.maxUnavailable exclude each other: set only one" -}}
{{- end -}}
{{- if and (or $v.metrics.serviceMonitor.enabled $v.metrics.prometheusRule.enabled) (not $v.metrics.enabled) -}}
  {{- fail "metrics.serviceMonitor and metrics.prometheusRule require metrics.enabled=true" -}}
{{- end -}}
{{- if and $v.metrics.prometheusRule.enabled (not (or $v.metrics.prometheusRule.rules $v.metrics.prometheusRule.file)) -}}
  {{- fail "metrics.prometheusRule.enabled requires rules: set metrics.prometheusRule.rules or metrics.prometheusRule.file" -}}
{{- end -}}
{{- end -}}

{{/* The values that the members store in their data directories, or that determine where those directories are. */}}
{{- define "troupe.fixedValues" -}}
{{- $p := .Values.containerPorts -}}
domain={{ include "troupe.domain" . }} containerPorts={{ $p.client }},{{ $p.tls }},{{ $p.follower }},{{ $p.election }} {{ "" -}}
dataLogDir={{ .Values.dataLogDir }} persistence.enabled={{ .Values.persistence.enabled }}
{{- end -}}

{{/* The values in which two members must agree to connect. */}}
{{- define "troupe.quorumValues" -}}
auth.quorum.enabled={{ .Values.auth.quorum.enabled }} auth.quorum.learnerUser={{ default "member" .Values.auth.quorum.learnerUser }} {{ "" -}}
tls.quorum.enabled={{ .Values.tls.quorum.enabled }}
{{- end -}}

{{- define "troupe.fullStop" -}}
stop all members first, which keeps their volumes: kubectl delete statefulset {{ include "troupe.fullname" . }} {{ "" -}}
--namespace {{ include "troupe.namespace" . }} --cascade=foreground
{{- end -}}

{{/* Compares the values with the objects in the cluster. Without a cluster, as in helm template, lookup finds nothing. */}}
{{- define "troupe.checkCluster" -}}
{{- $name := include "troupe.fullname" . -}}
{{- $namespace := include "troupe.namespace" . -}}
{{- $running := lookup "apps/v1" "StatefulSet" $namespace $name -}}
{{- /* A stored annotation may have an empty value for a null one. */ -}}
{{- $quorum := dig "metadata" "annotations" "troupe/quorum" "" $running | replace "enabled= " "enabled=false " -}}
{{- $fixed := dig "metadata" "annotations" "troupe/fixed" "" (lookup "v1" "ConfigMap" $namespace $name) | replace ",," ",3181," -}}
{{- if and $running (not $quorum) -}}
  {{- fail (printf "the StatefulSet %s belongs to another chart, and ZooKeeper and Troupe cannot be members of one ensemble: %s" $name
    (include "troupe.fullStop" .)) -}}
{{- end -}}
{{- if and $fixed (ne $fixed (include "troupe.fixedValues" .)) -}}
  {{- fail (printf "these values cannot change after the installation: keep %q, or restore a backup into a new release" $fixed) -}}
{{- end -}}
{{- if and $running (ne $quorum (include "troupe.quorumValues" .)) (gt (int .Values.replicaCount) 1) -}}
  {{- fail (printf "the running members have %q, and could not connect to members with other values: %s" $quorum
    (include "troupe.fullStop" .)) -}}
{{- end -}}
{{- if and (include "troupe.partition" . | int) (eq .Values.updateStrategy.type "RollingUpdate") $running
  (gt (int .Values.replicaCount) (int $running.spec.replicas)) -}}
  {{- $text := "scaling up requires updateStrategy.rollingUpdate.partition=0, because the pods below it would keep the old bootstrapExpect" -}}
  {{- /* A single pod that keeps its value would bootstrap a second ensemble if it lost its volume. */ -}}
  {{- if eq (int $running.spec.replicas) 1 }}{{ fail $text }}{{ else }}{{ include "troupe.warn" (list . $text) }}{{ end -}}
{{- end -}}

{{- $claims := list -}}
{{- $released := list -}}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items -}}
  {{- $claims = append $claims .metadata.name -}}
  {{- $labels := default dict .metadata.labels -}}
  {{- if and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (eq (get $labels "app.kubernetes.io/component") "zookeeper") -}}
    {{- if regexMatch "^data-.*-0$" .metadata.name }}{{ $released = append $released .metadata.name }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if and .Chart.IsRoot $released (not $fixed) (not .Values.persistence.existingClaim) (not (has (printf "data-%s-0" $name) $claims)) -}}
  {{- fail (printf "this release has the volume %s, but would start an empty ensemble named %s: set fullnameOverride=%s" (first $released)
    $name (first $released | trimPrefix "data-" | trimSuffix "-0")) -}}
{{- end -}}
{{- $beyond := printf "data-%s-%d" $name (int .Values.replicaCount) -}}
{{- if and (not (dig "spec" "replicas" 0 $running)) (has $beyond $claims) -}}
  {{- fail (printf "the volume %s may hold writes that the first %d pods lack: set replicaCount to the previous size of the ensemble or, %s"
    $beyond (int .Values.replicaCount) "if that pod is no longer a member, delete the volume") -}}
{{- end -}}
{{- if and (not .Values.dataLogDir) (has (printf "data-log-%s-0" $name) $claims) -}}
  {{- fail (printf "the volume data-log-%s-0 holds the transaction log, but would not be mounted: set dataLogDir" $name) -}}
{{- end -}}
{{- end -}}
