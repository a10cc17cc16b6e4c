{{- include "troupe.normalize" . -}}
{{- /*
A stopped pod remains a voter, so the departing members must leave before their pods are deleted. A rollback runs its hook as it was
rendered for the earlier revision, so that Job examines the cluster itself.
*/ -}}
{{- $name := include "troupe.fullname" . }}
{{- $servers := list }}
{{- range until (int .Values.replicaCount) }}
  {{- $servers = append $servers (printf "%s-%d.%s:%v" $name . (include "troupe.domain" $) $.Values.containerPorts.client) }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" (include "troupe.namespace" .) $name }}
{{- $cleanup := dict "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $rollback := include "troupe.hasRollbackJob" . }}
{{- $rbac := and $rollback (include "troupe.hasRollbackRole" .) | empty | not }}
{{- $jobs := dict "rollback" (list "prepare-rollback" $name (print "--release=" .Release.Name) (print "--replicas=" .Values.replicaCount)
  (print "--release-namespace=" .Release.Namespace) (print "--namespace=" (include "troupe.namespace" .))
  (print "--image=" (include "troupe.container" . | fromYaml).image)
  (print "--partition=" (include "troupe.partition" .)) (print "--checksum=" (include "troupe.podChecksum" .))
  (print "--quorum=" (include "troupe.quorumValues" .)) (print "--ephemeral=" (not .Values.persistence.enabled))) }}
{{- if not $rollback }}{{ $_ := unset $jobs "rollback" }}{{ end }}
{{- $replicas := dig "spec" "replicas" 0 $running | int }}
{{- /* A rollback without a quorum leaves voters that have no pod. Their volumes are older than the StatefulSet, which it recreates. */}}
{{- $volume := lookup "v1" "PersistentVolumeClaim" (include "troupe.namespace" .) (printf "data-%s-%d" $name $replicas) }}
{{- $excess := and $running $volume (lt $volume.metadata.creationTimestamp $running.metadata.creationTimestamp)
  (eq (dig "status" "readyReplicas" -1 $running | int) $replicas) }}
{{- if or $excess (gt $replicas (int .Values.replicaCount)) }}
  {{- $_ := set $jobs "scale-down" (list "leave" (print "--above=" .Values.replicaCount) "--yes") }}
{{- end }}
{{- range $job, $args := $jobs }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- $annotations := merge (dict "helm.sh/hook" (eq $job "rollback" | ternary "pre-rollback" "pre-upgrade")) $cleanup }}
  {{- $metadata := dict "root" . "name" (printf "%s-%s" $name $job) "component" "scale-down" "annotations" $annotations }}
  {{- include "troupe.metadata" $metadata | nindent 2 }}
spec:
  backoffLimit: 1
  activeDeadlineSeconds: {{ .Values.scaleDownJob.activeDeadlineSeconds | default 290 | int }}
  template:
    metadata:
      {{- $labels := merge (include "troupe.selector" (list . "scale-down") | fromYaml) .Values.scaleDownJob.podLabels .Values.commonLabels }}
      labels: {{- include "troupe.render" (list . $labels) | nindent 8 }}
      annotations: {{- include "troupe.render" (list . .Values.scaleDownJob.podAnnotations) | nindent 8 }}
    spec:
      {{- include "troupe.podSpec" . | nindent 6 }}
      automountServiceAccountToken: {{ or .Values.automountServiceAccountToken (and $rbac (eq $job "rollback")) }}
      restartPolicy: Never
      containers:
        - name: troupe
          {{- include "troupe.container" . | nindent 10 }}
          args: {{ append $args (print "--server=" (join "," $servers)) | toJson }}
          env: {{- include "troupe.adminLogin" . | nindent 12 }}
          {{- include "troupe.jobResources" . | nindent 10 }}
{{- end }}
{{- end }}
{{- if $rbac }}
{{- /* An installation and an upgrade create and delete the Role too, which proves that the deployer may grant its rights. */}}
{{- $events := print (include "troupe.checksRollback" . | empty | ternary "" "pre-install,pre-upgrade,") "pre-rollback" }}
{{- $annotations := merge (dict "helm.sh/hook" $events "helm.sh/hook-weight" "-1") $cleanup }}
{{- $metadata := include "troupe.metadata" (dict "root" . "name" (print $name "-rollback") "component" "scale-down" "annotations" $annotations) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, delete], resourceNames: [{{ quote $name }}]}
  - {apiGroups: [batch], resources: [jobs], verbs: [get, delete], resourceNames: [{{ $name }}-scale-down]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [get]}
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
    resourceNames:
      {{- range until (int .Values.replicaCount) }}
      - {{ $name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollback}
subjects:
  - {kind: ServiceAccount, name: {{ include "troupe.serviceAccount" . | quote }}, namespace: {{ include "troupe.namespace" . | quote }}}
{{- end }}
