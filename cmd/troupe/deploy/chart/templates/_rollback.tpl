{{/* A rollback must need no more rights or quota than the installation, because a failed hook leaves a release that accepts no upgrade. */}}

{{/* Prints true if lookup reaches a cluster, which it does not in helm template. */}}
{{- define "troupe.hasCluster" -}}
{{- if lookup "v1" "PersistentVolumeClaim" (include "troupe.namespace" .) "" }}true{{ end -}}
{{- end -}}

{{/*
Prints true if the deployer's rights and the quota are checked. A release that was installed without the check must remain upgradable, and
a template cannot ask for a right without failing if it is missing.
*/}}
{{- define "troupe.checksRollback" -}}
{{- $live := lookup "v1" "ConfigMap" (include "troupe.namespace" .) (include "troupe.fullname" .) -}}
{{- if or .Release.IsInstall (dig "metadata" "annotations" "troupe/check-rollback" "" $live) }}{{ include "troupe.hasCluster" . }}{{ end -}}
{{- end -}}

{{/*
Prints true if the rollback Job gets a Role. Without a value, a release keeps what it has. A new release has none, because the deployer may
not be allowed to create one.
*/}}
{{- define "troupe.hasRollbackRole" -}}
{{- $live := lookup "v1" "ConfigMap" (include "troupe.namespace" .) (include "troupe.fullname" .) -}}
{{- $previous := and $live (dig "metadata" "annotations" "troupe/rollback-role" "true" $live | eq "true") -}}
{{- if dig "rbac" $previous .Values.scaleDownJob }}true{{ end -}}
{{- end -}}

{{/* The resources of a Job. A quota that makes the members limit their CPU requires the same of a Job. */}}
{{- define "troupe.jobResources" -}}
{{- $limits := dict "memory" "256Mi" -}}
{{- if ((.Values.resources).limits).cpu }}{{ $_ := set $limits "cpu" "250m" }}{{ end -}}
{{- include "troupe.resources" (list . .Values.scaleDownJob (dict "requests" (dict "cpu" "50m" "memory" "64Mi") "limits" $limits)) -}}
{{- end -}}

{{/* Prints how much a pod counts toward a key of a ResourceQuota. The argument is (list containers key). */}}
{{- define "troupe.quotaUse" -}}
{{- $key := last . -}}
{{- $name := regexReplaceAll `^(requests|limits)\.` $key "" -}}
{{- $sum := has $key (list "pods" "count/pods") | ternary 1 0 -}}
{{- range first . -}}
  {{- $limit := get (default dict (.resources).limits) $name -}}
  {{- $request := get (default dict (.resources).requests) $name | default $limit -}}
  {{- $sum = hasPrefix "limits." $key | ternary $limit $request | default 0 | include "troupe.quantity" | addf $sum -}}
{{- end -}}
{{- $sum -}}
{{- end -}}

{{/*
Prints the entry of a ResourceQuota that is certain to reject the rollback Job while all members run, or nothing. A quota with scopes may
not apply, and the defaults of a LimitRange make the members' share of the usage unknown.
*/}}
{{- define "troupe.exceededQuota" -}}
{{- $running := lookup "apps/v1" "StatefulSet" (include "troupe.namespace" .) (include "troupe.fullname" .) -}}
{{- $exceeded := "" -}}
{{- range $quota := (lookup "v1" "ResourceQuota" (include "troupe.namespace" .) "").items -}}
  {{- $members := (include "troupe.pod" $ | fromYaml).spec.containers -}}
  {{- $job := list (include "troupe.jobResources" $ | fromYaml) -}}
  {{- $applies := not (or $quota.spec.scopes $quota.spec.scopeSelector) -}}
  {{- range $key, $hard := $quota.spec.hard -}}
    {{- if and $applies (regexMatch `^(count/jobs\.batch|(count/)?pods|((requests|limits)\.)?(cpu|memory|ephemeral-storage))$` $key) -}}
      {{- $member := include "troupe.quotaUse" (list $members $key) | float64 -}}
      {{- $own := eq $key "count/jobs.batch" | ternary 1 (include "troupe.quotaUse" (list $job $key)) | float64 -}}
      {{- $before := include "troupe.quotaUse" (list (dig "spec" "template" "spec" "containers" list $running) $key) -}}
      {{- $used := dig "status" "used" $key 0 $quota | include "troupe.quantity" -}}
      {{- $others := dig "status" "replicas" 0 $running | mulf $before | subf $used | maxf 0 -}}
      {{- $defaults := and (regexMatch "cpu|memory|storage" $key) (lookup "v1" "LimitRange" (include "troupe.namespace" $) "").items -}}
      {{- $total := mulf $member $.Values.replicaCount | addf (empty $defaults | ternary $others 0) $own -}}
      {{- $missing := and $member (not $own) (not $defaults) (regexMatch "cpu|memory" $key) -}}
      {{- if or $missing (and $own (gt $total (include "troupe.quantity" $hard | float64))) -}}
        {{- $exceeded = printf "%s in the ResourceQuota %s" $key $quota.metadata.name -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $exceeded -}}
{{- end -}}

{{/* Prints true if this revision has a rollback Job. A lookup without permission fails, and its error quotes the name. */}}
{{- define "troupe.hasRollbackJob" -}}
{{- if eq (toString .Values.scaleDownJob.rollback) "false" -}}
{{- else if not (include "troupe.checksRollback" .) -}}
  {{- if and (include "troupe.hasCluster" .) (include "troupe.hasRollbackRole" .) -}}
    {{- include "troupe.warn" (list . (print "a rollback creates a Role, and your right to do so was not checked. If you lack it, as with "
      "the role edit, set scaleDownJob.rbac=false, and pass --no-hooks to roll back to a revision without that value")) -}}
  {{- end -}}
  true
{{- else -}}
  {{- $namespace := include "troupe.namespace" . -}}
  {{- $_ := lookup "batch/v1" "Job" $namespace "a rollback needs a Job; to do without, set scaleDownJob.rollback=false" -}}
  {{- with include "troupe.exceededQuota" . -}}
    {{- include "troupe.warn" (list $ (print . " leaves no room for the rollback Job, so a rollback to this revision is not checked and "
      "removes no members. Pass --no-hooks to roll back to a revision that has the Job")) -}}
  {{- else -}}
    {{- if include "troupe.hasRollbackRole" . -}}
      {{- $_ := lookup "rbac.authorization.k8s.io/v1" "Role" $namespace "a rollback needs a Role; to do without, set scaleDownJob.rbac=false" -}}
    {{- end -}}
    true
  {{- end -}}
{{- end -}}
{{- end -}}
