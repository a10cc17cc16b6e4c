{{/* A rollback must need no more rights or quota than the installation, because a failed hook leaves a release that accepts no upgrade. */}}

{{/* Prints true if lookup reaches a cluster, which it does not in helm template. */}}
{{- define "troupe.hasCluster" -}}
{{- if lookup "v1" "PersistentVolumeClaim" (include "troupe.namespace" .) "" }}true{{ end -}}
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

{{/* Prints the entry of a ResourceQuota that would reject the rollback Job while all members run, or nothing. */}}
{{- define "troupe.exceededQuota" -}}
{{- $running := lookup "apps/v1" "StatefulSet" (include "troupe.namespace" .) (include "troupe.fullname" .) -}}
{{- $exceeded := "" -}}
{{- range $quota := (lookup "v1" "ResourceQuota" (include "troupe.namespace" .) "").items -}}
  {{- $members := (include "troupe.pod" $ | fromYaml).spec.containers -}}
  {{- $job := list (include "troupe.jobResources" $ | fromYaml) -}}
  {{- $applies := not (regexMatch `"(Terminating|BestEffort)"` (toJson $quota.spec)) -}}
  {{- range $key, $hard := $quota.spec.hard -}}
    {{- if and $applies (regexMatch `^(count/jobs\.batch|(count/)?pods|((requests|limits)\.)?(cpu|memory|ephemeral-storage))$` $key) -}}
      {{- $member := include "troupe.quotaUse" (list $members $key) | float64 -}}
      {{- $own := eq $key "count/jobs.batch" | ternary 1 (include "troupe.quotaUse" (list $job $key)) | float64 -}}
      {{- $before := include "troupe.quotaUse" (list (dig "spec" "template" "spec" "containers" list $running) $key) -}}
      {{- $used := dig "status" "used" $key 0 $quota | include "troupe.quantity" -}}
      {{- $others := dig "status" "replicas" 0 $running | mulf $before | subf $used | maxf 0 -}}
      {{- $total := mulf $member $.Values.replicaCount | addf $others $own -}}
      {{- $missing := and $member (not $own) (regexMatch "cpu|memory" $key) -}}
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
{{- if ne (toString .Values.scaleDownJob.rollback) "false" -}}
  {{- $namespace := include "troupe.namespace" . -}}
  {{- $_ := lookup "batch/v1" "Job" $namespace "a rollback needs a Job; to do without, set scaleDownJob.rollback=false" -}}
  {{- with include "troupe.exceededQuota" . -}}
    {{- include "troupe.warn" (list $ (print . " leaves no room for the rollback Job, so a rollback to this revision is not checked and "
      "removes no members. Pass --no-hooks to roll back to a revision that has the Job")) -}}
  {{- else -}}
    {{- if dig "rbac" true .Values.scaleDownJob -}}
      {{- $_ := lookup "rbac.authorization.k8s.io/v1" "Role" $namespace "a rollback needs a Role; to do without, set scaleDownJob.rbac=false" -}}
    {{- end -}}
    true
  {{- end -}}
{{- end -}}
{{- end -}}
