{{- include "troupe.checkValues" . }}
{{- include "troupe.checkCluster" . }}
{{- $name := include "troupe.fullname" . }}
{{- $ports := .Values.containerPorts }}
{{- $persistence := .Values.persistence }}
{{- $volumes := list (dict "name" "data" "path" "/data" "values" $persistence) }}
{{- with .Values.dataLogDir }}
  {{- $values := mergeOverwrite (omit $persistence "selector" | deepCopy) $persistence.dataLogDir }}
  {{- $volumes = append $volumes (dict "name" "data-log" "path" . "values" (set $values "existingClaim" $persistence.dataLogDir.existingClaim)) }}
{{- end }}
{{- if and .Values.backup.enabled (not (.Values.backup.s3).url) }}
  {{- $values := merge (dict "enabled" true "accessModes" (list "ReadWriteOnce")) .Values.backup.persistence }}
  {{- if not (or $values.perMember $values.existingClaim) }}{{ $_ := set $values "existingClaim" (printf "%s-backups" $name) }}{{ end }}
  {{- $volumes = append $volumes (dict "name" "backups" "path" "/backups" "values" $values) }}
{{- end }}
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
  {{- end }}
  updateStrategy: {{ toJson $strategy }}
  selector:
    matchLabels: {{- include "troupe.members" . | nindent 6 }}
  template:
    metadata:
      {{- $labels := merge (include "troupe.members" . | fromYaml) .Values.podLabels .Values.commonLabels }}
      labels: {{- include "troupe.render" (list . $labels) | nindent 8 }}
      annotations:
        checksum/settings: {{ list (include "troupe.zooCfg" .) .Values.auth .Values.tls | toJson | sha256sum }}
        {{- with .Values.podAnnotations }}{{ include "troupe.render" (list $ .) | nindent 8 }}{{ end }}
    spec:
      {{- include "troupe.podSpec" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      affinity: {{- include "troupe.render" (list . (.Values.affinity | default (include "troupe.affinity" . | fromYaml))) | nindent 8 }}
      {{- include "troupe.optional" (list . .Values "topologySpreadConstraints" "initContainers") | indent 6 }}
      containers:
        - name: troupe
          {{- include "troupe.container" . | nindent 10 }}
          {{- /* These settings are flags so that no environment variable overrides them. */}}
          args:
            - serve
            - /etc/troupe/zoo.cfg
            - --data-dir=/data/data
            - --join={{ include "troupe.domain" . }}{{ if ne (int $ports.election) 3888 }}:{{ $ports.election }}{{ end }}
            - --join-address=$(POD_NAME).{{ include "troupe.domain" . }}:{{ $ports.follower }}:{{ $ports.election }}
            - --bootstrap-expect={{ .Values.replicaCount }}
          env: {{- include "troupe.env" . | nindent 12 }}
          {{- if or .Values.extraEnvVarsCM .Values.extraEnvVarsSecret }}
          envFrom:
            {{- with .Values.extraEnvVarsCM }}
            - configMapRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
            {{- with .Values.extraEnvVarsSecret }}
            - secretRef: {name: {{ tpl . $ | quote }}}
            {{- end }}
          {{- end }}
          ports:
            - {name: client, containerPort: {{ $ports.client }}}
            {{- if .Values.tls.client.enabled }}
            - {name: client-tls, containerPort: {{ $ports.tls }}}
            {{- end }}
            - {name: follower, containerPort: {{ $ports.follower }}}
            - {name: election, containerPort: {{ $ports.election }}}
            - {name: http-admin, containerPort: {{ $ports.adminServer }}}
            {{- if .Values.metrics.enabled }}
            - {name: metrics, containerPort: {{ $ports.metrics }}}
            {{- end }}
          {{- range $kind, $path := dict "liveness" "/livez" "readiness" "/readyz" "startup" "/livez" }}
          {{- $probe := get $.Values (printf "%sProbe" $kind) }}
          {{- $custom := get $.Values (printf "custom%sProbe" (title $kind)) }}
          {{- if $custom }}
          {{ $kind }}Probe: {{- include "troupe.render" (list $ $custom) | nindent 12 }}
          {{- else if $probe.enabled }}
          {{ $kind }}Probe:
            httpGet: {path: {{ $path }}, port: http-admin}
            {{- omit $probe "enabled" "probeCommandTimeout" | toYaml | nindent 12 }}
          {{- end }}
          {{- end }}
          lifecycle:
            {{- if .Values.lifecycleHooks }}
            {{- include "troupe.render" (list . .Values.lifecycleHooks) | nindent 12 }}
            {{- else }}
            preStop:
              httpGet: {path: "/safe-to-stop?wait={{ if gt (int .Values.replicaCount) 2 }}20{{ else }}0{{ end }}", port: http-admin}
            {{- end }}
          {{- include "troupe.optional" (list . .Values "resources") | indent 10 }}
          volumeMounts:
            - {name: config, mountPath: /etc/troupe, readOnly: true}
            {{- range $volumes }}
            - {name: {{ .name }}, mountPath: {{ quote .path }}}
            {{- end }}
            {{- range $kind := list "client" "quorum" }}
            {{- if (get $.Values.tls $kind).enabled }}
            - {name: {{ $kind }}-tls, mountPath: /etc/troupe-tls/{{ $kind }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ include "troupe.render" (list $ .) | nindent 12 }}{{ end }}
        {{- with .Values.sidecars }}{{ include "troupe.render" (list $ .) | nindent 8 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        {{- $templates := list }}
        {{- range $volumes }}
        {{- if not .values.enabled }}
        - {name: {{ .name }}, emptyDir: {}}
        {{- else if .values.existingClaim }}
        - name: {{ .name }}
          persistentVolumeClaim: {claimName: {{ tpl .values.existingClaim $ | quote }}}
        {{- else }}
        {{- $templates = append $templates . }}
        {{- end }}
        {{- end }}
        {{- range $kind := list "client" "quorum" }}
        {{- if (get $.Values.tls $kind).enabled }}
        - name: {{ $kind }}-tls
          secret: {secretName: {{ include "troupe.tlsSecret" (list $ $kind) | quote }}}
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ include "troupe.render" (list $ .) | nindent 8 }}{{ end }}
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
