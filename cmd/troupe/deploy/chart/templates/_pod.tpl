{{/* Prints the volumes for the data, the transaction log and the backups as a JSON array. */}}
{{- define "troupe.dataVolumes" -}}
{{- $name := include "troupe.fullname" . }}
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
{{- toJson $volumes }}
{{- end -}}

{{/* The pod template of the members. If the context has the field checksum, that becomes an annotation. */}}
{{- define "troupe.pod" -}}
{{- $name := include "troupe.fullname" . }}
{{- $ports := .Values.containerPorts }}
{{- $volumes := include "troupe.dataVolumes" . | fromJsonArray }}
{{- $admin := "port: http-admin" }}
{{- if eq (include "troupe.override" (list . "admin.forceHttps") | lower) "true" }}{{ $admin = print $admin ", scheme: HTTPS" }}{{ end }}
metadata:
  {{- $labels := merge (include "troupe.members" . | fromYaml) .Values.podLabels .Values.commonLabels }}
  labels: {{- include "troupe.render" (list . $labels) | nindent 4 }}
  annotations:
    checksum/settings: {{ list (include "troupe.zooCfg" .) .Values.auth .Values.tls | toJson | sha256sum }}
    {{- with .checksum }}
    checksum/pod: {{ quote . }}
    {{- end }}
    {{- with .Values.podAnnotations }}{{ include "troupe.render" (list $ .) | nindent 4 }}{{ end }}
spec:
  {{- include "troupe.podSpec" . | nindent 2 }}
  automountServiceAccountToken: {{ .Values.automountServiceAccountToken }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
  affinity: {{- include "troupe.render" (list . (.Values.affinity | default (include "troupe.affinity" . | fromYaml))) | nindent 4 }}
  {{- include "troupe.optional" (list . .Values "topologySpreadConstraints" "initContainers") | indent 2 }}
  containers:
    - name: troupe
      {{- include "troupe.container" . | nindent 6 }}
      {{- /* These settings are flags so that no environment variable overrides them. */}}
      args:
        - serve
        - /etc/troupe/zoo.cfg
        - --data-dir=/data/data
        - --join={{ include "troupe.domain" . }}{{ if ne (int $ports.election) 3888 }}:{{ $ports.election }}{{ end }}
        - --join-address=$(POD_NAME).{{ include "troupe.domain" . }}:{{ $ports.follower }}:{{ $ports.election }}
        - --bootstrap-expect={{ .Values.replicaCount }}
        - --client-port={{ $ports.client }}
        - --admin-port={{ $ports.adminServer }}
        {{- if not (include "troupe.override" (list . "admin.enableServer") | regexMatch "(?i)^(false|no|0)$") }}
        - --set=admin.enableServer=true
        {{- end }}
        - --set=reconfigEnabled=true
        {{- if include "troupe.metricsSecret" . }}
        {{- $viewers := list (include "troupe.override" (list . "admin.viewers")) "sasl:troupe-metrics" | compact | join "," }}
        - {{ print "--set=admin.viewers=" $viewers | quote }}
        {{- end }}
      env: {{- include "troupe.env" . | nindent 8 }}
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
      {{ $kind }}Probe: {{- include "troupe.render" (list $ $custom) | nindent 8 }}
      {{- else if $probe.enabled }}
      {{ $kind }}Probe:
        httpGet: {path: {{ $path }}, {{ $admin }}}
        {{- with omit $probe "enabled" "probeCommandTimeout" }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      {{- end }}
      lifecycle:
        {{- with .Values.lifecycleHooks }}{{ include "troupe.render" (list $ .) | nindent 8 }}{{ end }}
        {{- if not (hasKey (default dict .Values.lifecycleHooks) "preStop") }}
        preStop:
          httpGet: {path: "/safe-to-stop?wait={{ if gt (int .Values.replicaCount) 2 }}20{{ else }}0{{ end }}", {{ $admin }}}
        {{- end }}
      {{- $resources := dict "requests" (dict "cpu" "250m" "memory" "512Mi") "limits" (dict "memory" (include "troupe.memoryLimit" .)) }}
      {{- include "troupe.resources" (list . .Values $resources) | nindent 6 }}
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
        {{- if (.Values.backup.encryption).existingSecret }}
        - {name: backup-key, mountPath: /etc/troupe-backup, readOnly: true}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ include "troupe.render" (list $ .) | nindent 8 }}{{ end }}
    {{- with .Values.sidecars }}{{ include "troupe.render" (list $ .) | nindent 4 }}{{ end }}
  volumes:
    - name: config
      configMap: {name: {{ $name }}}
    {{- range $volumes }}
    {{- if not .values.enabled }}
    - {name: {{ .name }}, emptyDir: {}}
    {{- else if .values.existingClaim }}
    - name: {{ .name }}
      persistentVolumeClaim: {claimName: {{ tpl .values.existingClaim $ | quote }}}
    {{- end }}
    {{- end }}
    {{- range $kind := list "client" "quorum" }}
    {{- if (get $.Values.tls $kind).enabled }}
    - name: {{ $kind }}-tls
      secret: {secretName: {{ include "troupe.tlsSecret" (list $ $kind) | quote }}}
    {{- end }}
    {{- end }}
    {{- with (.Values.backup.encryption).existingSecret }}
    - name: backup-key
      secret: {secretName: {{ tpl . $ | quote }}}
    {{- end }}
    {{- with .Values.extraVolumes }}{{ include "troupe.render" (list $ .) | nindent 4 }}{{ end }}
{{- end -}}
