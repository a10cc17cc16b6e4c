{{/* The lowest ordinal that Kubernetes restarts when the pod template changes. */}}
{{- define "troupe.partition" -}}
{{- $strategy := .Values.updateStrategy -}}
{{- eq $strategy.type "OnDelete" | ternary .Values.replicaCount ($strategy.rollingUpdate).partition | int -}}
{{- end -}}

{{- define "troupe.podChecksum" -}}
{{- include "troupe.pod" . | fromYaml | toJson | sha256sum -}}
{{- end -}}

{{/* Prints the pods that exist before and after this upgrade as a JSON array, with the fields name, ready and outdated. */}}
{{- define "troupe.livePods" -}}
{{- $namespace := include "troupe.namespace" . -}}
{{- $pods := list -}}
{{- with $running := lookup "apps/v1" "StatefulSet" $namespace (include "troupe.fullname" .) -}}
  {{- $checksum := include "troupe.podChecksum" $ -}}
  {{- /* Helm also reverts kubectl set image, which does not change the checksum. */ -}}
  {{- $edited := and (eq $checksum (dig "spec" "template" "metadata" "annotations" "checksum/pod" "" $running))
    (ne (first .spec.template.spec.containers).image (include "troupe.container" $ | fromYaml).image) -}}
  {{- range min .spec.replicas $.Values.replicaCount | int | until -}}
    {{- $name := printf "%s-%d" $running.metadata.name . -}}
    {{- $pod := lookup "v1" "Pod" $namespace $name -}}
    {{- $ready := false -}}
    {{- range ($pod.status).conditions -}}
      {{- if and (eq .type "Ready") (eq .status "True") }}{{ $ready = not $pod.metadata.deletionTimestamp }}{{ end -}}
    {{- end -}}
    {{- $outdated := or $edited (ne $checksum (dig "metadata" "annotations" "checksum/pod" "" $pod)) -}}
    {{- $pods = append $pods (dict "name" $name "ready" $ready "outdated" $outdated) -}}
  {{- end -}}
{{- end -}}
{{- toJson $pods -}}
{{- end -}}

{{/*
Refuses a rollout that would take the quorum. With the Parallel policy, the StatefulSet controller deletes an outdated pod once all
pods with higher ordinals are ready. It ignores the pods with lower ordinals, and the PodDisruptionBudget. New pods are not counted,
because they are ready before they vote. An ensemble without a quorum has nothing to lose, and the upgrade may be its repair. Two ready
pods show that it has one, even if they are a minority: pending pods may never have joined.
*/}}
{{- define "troupe.checkRollout" -}}
{{- $pods := include "troupe.livePods" . | fromJsonArray -}}
{{- $half := div (len $pods) 2 -}}
{{- $ready := 0 -}}
{{- range $pods }}{{ if .ready }}{{ $ready = add1 $ready }}{{ end }}{{ end -}}
{{- /* Server-side apply cannot remove a field that the API server added while an earlier chart was installed. */ -}}
{{- $running := lookup "apps/v1" "StatefulSet" (include "troupe.namespace" .) (include "troupe.fullname" .) -}}
{{- $managers := dig "metadata" "managedFields" list $running | toJson -}}
{{- $unowned := and (dig "spec" "updateStrategy" "rollingUpdate" "maxUnavailable" 0 $running) (not (contains "f:maxUnavailable" $managers)) -}}
{{- $flags := $unowned | empty | ternary "" " --server-side=false" -}}
{{- $down := list -}}
{{- range $i, $pod := gt $ready 1 | ternary $pods list -}}
  {{- if not .ready -}}
    {{- $down = append $down .name -}}
  {{- else if and .outdated $down (ge $i (include "troupe.partition" $ | int)) (le (sub (len $pods) (len $down | add1)) $half) -}}
    {{- fail (print "restarting " .name " would take the quorum and stop all writes, because these pods are not ready: " (join ", " $down)
      ". Repair them first. If they need this upgrade, run it with --set updateStrategy.type=OnDelete" $flags ", delete them, and when "
      "they are ready, run it again with --set updateStrategy.type=RollingUpdate") -}}
  {{- end -}}
{{- end -}}
{{- end -}}
