{{- include "troupe.normalize" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $annotations := dict "troupe/fixed" (include "troupe.fixedValues" .) }}
  {{- $_ := set $annotations "troupe/rollback-role" (include "troupe.hasRollbackRole" . | default "false") }}
  {{- with include "troupe.checksRollback" . }}{{ $_ := set $annotations "troupe/check-rollback" . }}{{ end }}
  {{- include "troupe.metadata" (dict "root" . "name" (include "troupe.fullname" .) "annotations" $annotations) | nindent 2 }}
data:
  zoo.cfg: |
    {{- include "troupe.zooCfg" . | trim | nindent 4 }}
