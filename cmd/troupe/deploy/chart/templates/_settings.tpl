{{/* The server's settings: zoo.cfg, and the environment variables for secrets. */}}

{{/* The name of the Secret for auth.client, auth.quorum or auth.internal. The argument is (list $ kind). */}}
{{- define "troupe.authSecret" -}}
{{- $root := first . -}}
{{- $kind := index . 1 -}}
{{- tpl (get $root.Values.auth $kind).existingSecret $root | default (printf "%s-%s-auth" (include "troupe.fullname" $root) $kind) -}}
{{- end -}}

{{/* The name of the Secret for tls.client or tls.quorum. The argument is (list $ kind). */}}
{{- define "troupe.tlsSecret" -}}
{{- $root := first . -}}
{{- $kind := index . 1 -}}
{{- tpl (get $root.Values.tls $kind).existingSecret $root | default (printf "%s-%s-crt" (include "troupe.fullname" $root) $kind) -}}
{{- end -}}

{{/* The name of the Secret with Prometheus's login, or nothing if the metrics need none. */}}
{{- define "troupe.metricsSecret" -}}
{{- if .Values.metrics.enabled -}}
  {{- $settings := include "troupe.overrides" . | fromJson -}}
  {{- $roles := or ($settings.adminviewers).value ($settings.adminoperators).value ($settings.adminadmins).value -}}
  {{- if .Values.metrics.existingSecret -}}
    {{- tpl .Values.metrics.existingSecret . -}}
  {{- else if ne (dig "adminauth" "value" (not (empty $roles)) $settings | toString | lower) "false" -}}
    {{- include "troupe.fullname" . }}-metrics-auth
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The argument is (list variable secret key). */}}
{{- define "troupe.secretVariable" -}}
- name: {{ index . 0 }}
  valueFrom:
    secretKeyRef: {name: {{ index . 1 | quote }}, key: {{ index . 2 | quote }}}
{{- end -}}

{{/* The login of troupe commands that run in a pod. */}}
{{- define "troupe.adminLogin" -}}
- {name: TROUPE_SASL_USER, value: troupe-admin}
{{ include "troupe.secretVariable" (list "TROUPE_SASL_PASSWORD" (include "troupe.authSecret" (list . "internal")) "admin-password") }}
{{- end -}}

{{- define "troupe.env" -}}
- name: POD_NAME
  valueFrom:
    fieldRef: {fieldPath: metadata.name}
- {name: TROUPE_SERVER, value: "localhost:{{ .Values.containerPorts.client }}"}
{{ include "troupe.adminLogin" . }}
{{ include "troupe.secretVariable" (list "TROUPE_JOIN_TOKEN" (include "troupe.authSecret" (list . "internal")) "join-token") }}
{{- $client := .Values.auth.client }}
{{- $users := "troupe-admin" }}
{{- $passwords := "$(TROUPE_SASL_PASSWORD)" }}
{{- with include "troupe.metricsSecret" . }}
{{ include "troupe.secretVariable" (list "METRICS_PASSWORD" . "password") }}
{{- $users = print $users ",troupe-metrics" }}
{{- $passwords = print $passwords ",$(METRICS_PASSWORD)" }}
{{- end }}
{{- if $client.enabled }}
{{- $key := ternary "client-password" "server-password" (empty $client.serverUsers) }}
{{ include "troupe.secretVariable" (list "CLIENT_PASSWORDS" (include "troupe.authSecret" (list . "client")) $key) }}
{{- $users = print $users "," (default $client.clientUser $client.serverUsers) }}
{{- $passwords = print $passwords ",$(CLIENT_PASSWORDS)" }}
{{- end }}
- {name: TROUPE_SASL_USERS, value: {{ quote $users }}}
- {name: TROUPE_SASL_PASSWORDS, value: {{ quote $passwords }}}
{{- $quorum := .Values.auth.quorum }}
{{- if $quorum.enabled }}
{{- $secret := include "troupe.authSecret" (list . "quorum") }}
{{- $key := ternary "quorum-learner-password" "quorum-server-password" (empty $quorum.serverUsers) }}
{{- $user := default "member" $quorum.learnerUser }}
- {name: TROUPE_QUORUM_AUTH_LEARNER_USER, value: {{ quote $user }}}
{{ include "troupe.secretVariable" (list "TROUPE_QUORUM_AUTH_LEARNER_PASSWORD" $secret "quorum-learner-password") }}
- {name: TROUPE_QUORUM_AUTH_SERVER_USERS, value: {{ default $user $quorum.serverUsers | quote }}}
{{ include "troupe.secretVariable" (list "TROUPE_QUORUM_AUTH_SERVER_PASSWORDS" $secret $key) }}
{{- end }}
{{- range $kind, $prefix := dict "client" "TROUPE_SSL" "quorum" "TROUPE_SSL_QUORUM" }}
{{- $tls := get $.Values.tls $kind }}
{{- range $store := ternary (list "key" "trust") list (and $tls.enabled (not (empty $tls.existingSecret))) }}
{{- $variable := printf "%s_%s_STORE_PASSWORD" $prefix (upper $store) }}
{{- $key := printf "%sstore-password" $store }}
{{- if $tls.passwordsSecretName }}
{{- $key = get $tls (printf "passwordsSecret%sstoreKey" (title $store)) | default $key }}
{{ include "troupe.secretVariable" (list $variable (tpl $tls.passwordsSecretName $) $key) }}
{{- else if get $tls (printf "%sstorePassword" $store) }}
{{ include "troupe.secretVariable" (list $variable (printf "%s-%s-tls-pass" (include "troupe.fullname" $) $kind) $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- $s3 := default dict .Values.backup.s3 }}
{{- with $s3.endpoint }}
- {name: AWS_ENDPOINT_URL_S3, value: {{ quote . }}}
{{- end }}
{{- with $s3.region }}
- {name: AWS_REGION, value: {{ quote . }}}
{{- end }}
{{- with $s3.existingSecret }}
{{ include "troupe.secretVariable" (list "AWS_ACCESS_KEY_ID" (tpl . $) "AWS_ACCESS_KEY_ID") }}
{{ include "troupe.secretVariable" (list "AWS_SECRET_ACCESS_KEY" (tpl . $) "AWS_SECRET_ACCESS_KEY") }}
{{- end }}
{{- /* The first variable is for the server, and the second for the commands in the pod. */}}
{{- if (.Values.backup.encryption).existingSecret }}
- {name: TROUPE_BACKUP_KEY_FILE, value: /etc/troupe-backup/backup.key}
- {name: TROUPE_AGE_KEY_FILE, value: /etc/troupe-backup/backup.key}
{{- end }}
{{- with .Values.jvmFlags }}
- {name: JVMFLAGS, value: {{ quote . }}}
{{- end }}
{{- with .Values.extraEnvVars }}
{{ include "troupe.render" (list $ .) }}
{{- end }}
{{- end -}}

{{/* The settings for tls.client or tls.quorum. The argument is (list $ kind prefix). */}}
{{- define "troupe.tlsSettings" -}}
{{- $root := first . -}}
{{- $kind := index . 1 -}}
{{- $prefix := index . 2 -}}
{{- $tls := get $root.Values.tls $kind -}}
{{- $data := dig "data" dict (lookup "v1" "Secret" (include "troupe.namespace" $root) (include "troupe.tlsSecret" (list $root $kind))) -}}
{{- $jks := and (hasKey $data "zookeeper.keystore.jks") (not (hasKey $data "tls.key")) -}}
{{- $jks = or $jks (not (empty (or $tls.existingSecretKeystoreKey $tls.existingSecretTruststoreKey))) -}}
{{- $files := dict "keyStore" ($tls.existingSecretKeystoreKey | default (ternary "zookeeper.keystore.jks" "tls.crt" $jks)) -}}
{{- $trust := $tls.existingSecretTruststoreKey | default (ternary "zookeeper.truststore.jks" "ca.crt" $jks) -}}
{{- /* The server accepts no client certificate without a truststore, so it is omitted only if no setting can request one. */ -}}
{{- $verifies := or (eq $kind "quorum") (ne $tls.auth "none") (include "troupe.override" (list $root "ssl.clientAuth") | lower | trimPrefix "none") -}}
{{- $unknown := and (or $root.Values.extraEnvVarsCM $root.Values.extraEnvVarsSecret) (not $data) -}}
{{- range $root.Values.extraEnvVars -}}
  {{- $unknown = or $unknown (and (hasSuffix "_CFG_EXTRA" .name) (or .valueFrom (contains "$(" (toString .value)))) -}}
{{- end -}}
{{- if or $verifies $unknown (get $data $trust) $tls.existingSecretTruststoreKey (not $tls.existingSecret) -}}
  {{- $_ := set $files "trustStore" $trust -}}
{{- end -}}
{{- range $store, $file := $files -}}
{{- $key := printf "%s.%s.location" $prefix $store -}}
{{- if and $tls.existingSecret $data (not (get $data $file)) (not (include "troupe.override" (list $root $key))) -}}
  {{- fail (printf "the Secret in tls.%s.existingSecret lacks the key %s, which the server needs as its %s" $kind $file (lower $store)) -}}
{{- end -}}
{{ $key }}=/etc/troupe-tls/{{ $kind }}/{{ $file }}
{{ end -}}
{{ $prefix }}.clientAuth={{ $tls.auth }}
{{- end -}}

{{- define "troupe.derivedSettings" -}}
{{- range $key := list "tickTime" "initLimit" "syncLimit" "preAllocSize" "maxClientCnxns" "maxSessionTimeout" -}}
{{ $key }}={{ get $.Values $key | int64 }}
{{ end -}}
{{ with int64 .Values.snapCount -}}
snapCount={{ . }}
{{ end -}}
autopurge.snapRetainCount={{ int64 .Values.autopurge.snapRetainCount }}
autopurge.purgeInterval={{ int64 .Values.autopurge.purgeInterval }}
4lw.commands.whitelist={{ .Values.fourlwCommandsWhitelist }}
quorumListenOnAllIPs={{ .Values.listenOnAllIPs }}
log.level={{ ternary "debug" (lower .Values.logLevel) (default false .Values.image.debug) }}
clientPort={{ .Values.containerPorts.client }}
admin.serverAddress=0.0.0.0
admin.serverPort={{ .Values.containerPorts.adminServer }}
superUser.chart=troupe-admin
{{- with .Values.leaderPrefer }}
leader.prefer={{ join "," . }}
{{- end }}
{{- if kindIs "bool" .Values.followerCommit }}
followerCommit={{ .Values.followerCommit }}
{{- end }}
{{- if kindIs "bool" .Values.service.hideClientAddresses }}
hideClientAddresses={{ .Values.service.hideClientAddresses }}
{{- end }}
{{- with .Values.dataLogDir }}
dataLogDir={{ . }}
{{- end }}
{{- if and .Values.auth.client.enabled .Values.auth.client.required }}
sessionRequireClientSASLAuth=true
{{- end }}
{{- if .Values.auth.quorum.enabled }}
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
quorum.auth.serverRequireSasl=true
{{- end }}
{{- if .Values.tls.client.enabled }}
secureClientPort={{ .Values.containerPorts.tls }}
{{ include "troupe.tlsSettings" (list . "client" "ssl") }}
{{- end }}
{{- if .Values.tls.quorum.enabled }}
sslQuorum=true
{{ include "troupe.tlsSettings" (list . "quorum" "ssl.quorum") }}
{{- end }}
{{- if .Values.metrics.enabled }}
metricsProvider.className=prometheus
metricsProvider.httpPort={{ .Values.containerPorts.metrics }}
{{- end }}
{{- if .Values.backup.enabled }}
backup.dir={{ default "/backups" (.Values.backup.s3).url }}
backup.every={{ .Values.backup.every }}
backup.keep={{ .Values.backup.keep }}
{{- end }}
{{- end -}}

{{/*
The server prefers the file to Java options, so such an option replaces the value of a derived line. It must not weaken the values auth
and tls, move the transaction log, or refer to a variable, which the file cannot expand.
*/}}
{{- define "troupe.zooCfg" -}}
{{- $settings := include "troupe.overrides" . | fromJson -}}
{{- range splitList "\n" (include "troupe.derivedSettings" .) -}}
  {{- $key := splitList "=" . | first -}}
  {{- $own := get $settings (include "troupe.bareKey" $key) | default (dict "source" "" "name" "") -}}
  {{- $protected := and (regexMatch "(?i)ssl|sasl|superUser|dataLogDir" $key) (ne (toString $own.value | lower) "need") -}}
  {{- if and (hasPrefix "zookeeper." $own.name) (has $own.source (list "jvmFlags" "extraEnvVars"))
    (not (or $protected (contains "$(" $own.value))) -}}
    {{- printf "%s=%s\n" $key $own.value -}}
  {{- else if not (and (eq $own.source "configuration") (eq $key (trimPrefix "zookeeper." $own.name))) -}}
    {{- println . -}}
  {{- end -}}
{{- end -}}
{{- tpl .Values.configuration . -}}
{{- end -}}
