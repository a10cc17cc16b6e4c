{{- include "troupe.normalize" . -}}
{{- include "troupe.checkValues" . }}
{{- include "troupe.checkOverrides" . }}
{{- include "troupe.checkCluster" . }}
{{- $name := include "troupe.fullname" . }}
{{- $pod := include "troupe.pod" . | fromYaml }}
{{- with $pod.Error }}{{ fail (print "the values give an invalid pod template: " .) }}{{ end }}
{{- include "troupe.checkPod" (list . $pod.spec) }}
{{- include "troupe.checkRollout" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "troupe.metadata" (dict "root" . "name" $name "annotations" (dict "troupe/quorum" (include "troupe.quorumValues" .))) | nindent 2 }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ include "troupe.headless" . }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  {{- $strategy := deepCopy .Values.updateStrategy }}
  {{- if eq $strategy.type "RollingUpdate" }}
    {{- /* Without a partition, Kubernetes recreates a pod from the previous template, which may have a lower bootstrapExpect. */}}
    {{- $_ := set $strategy "rollingUpdate" (merge (default dict $strategy.rollingUpdate) (dict "partition" 0)) }}
    {{- /*
    Where the feature MaxUnavailableStatefulSet is on, the API server adds this field. Server-side apply removes only the fields that the
    chart has set, and OnDelete allows none. Other clusters drop the field, which tools that compare manifests would report.
    */}}
    {{- if or $strategy.rollingUpdate.maxUnavailable (include "troupe.hasCluster" .) (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) }}
      {{- $_ := set $strategy.rollingUpdate "maxUnavailable" 1 }}
    {{- end }}
  {{- else }}
    {{- $_ := set $strategy "rollingUpdate" nil }}
  {{- end }}
  updateStrategy: {{ toJson $strategy }}
  selector:
    matchLabels: {{- include "troupe.members" . | nindent 6 }}
  template: {{- include "troupe.pod" (set (omit .) "checksum" (include "troupe.podChecksum" .)) | trim | nindent 4 }}
  {{- $templates := list }}
  {{- range include "troupe.dataVolumes" . | fromJsonArray }}
    {{- if and .values.enabled (not .values.existingClaim) }}{{ $templates = append $templates . }}{{ end }}
  {{- end }}
  {{- with $templates }}
  volumeClaimTemplates:
    {{- range . }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ .name }}
        {{- include "troupe.optional" (list $ .values "labels" "annotations") | indent 8 }}
      spec:
        accessModes: {{ toJson .values.accessModes }}
        resources:
          requests: {storage: {{ quote .values.size }}}
        {{- include "troupe.storageClass" (list $ .values.storageClass) | nindent 8 }}
        {{- include "troupe.optional" (list $ .values "selector") | indent 8 }}
    {{- end }}
  {{- end }}
