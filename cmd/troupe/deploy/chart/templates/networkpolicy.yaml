{{- include "troupe.normalize" . -}}
{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- $ports := .Values.containerPorts }}
{{- $members := dict "matchLabels" (include "troupe.members" . | fromYaml) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "troupe.metadata" (dict "root" . "name" (include "troupe.fullname" .)) | nindent 2 }}
spec:
  podSelector: {{ toJson $members }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- /* A NetworkPolicy never blocks the pod's own node, so kubelet's probes reach the admin port. */}}
    - from:
        - podSelector: {{ toJson $members }}
    - from:
        - podSelector:
            matchLabels: {{- include "troupe.selector" (list . "scale-down") | nindent 14 }}
      ports:
        - port: {{ $ports.client }}
    - ports:
        {{- if not .Values.service.disableBaseClientPort }}
        - port: {{ $ports.client }}
        {{- end }}
        {{- if .Values.tls.client.enabled }}
        - port: {{ $ports.tls }}
        {{- end }}
        {{- if .Values.metrics.enabled }}
        - port: {{ $ports.metrics }}
        {{- end }}
      {{- if not $policy.allowExternal }}
      from:
        - podSelector:
            matchLabels: { {{- include "troupe.fullname" . }}-client: "true"}
        {{- with $policy.ingressNSMatchLabels }}
        - namespaceSelector:
            matchLabels: {{ toJson . }}
          podSelector:
            matchLabels: {{ toJson $policy.ingressNSPodMatchLabels }}
        {{- end }}
      {{- end }}
    {{- with $policy.extraIngress }}{{ include "troupe.render" (list $ .) | nindent 4 }}{{ end }}
  egress:
    {{- if $policy.allowExternalEgress }}
    - {}
    {{- else }}
    - to:
        - podSelector: {{ toJson $members }}
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    {{- /* A policy applies to the port of the destination pod, and OpenShift's DNS pods listen on 5353. */}}
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: openshift-dns}
      ports:
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
    {{- with $policy.extraEgress }}{{ include "troupe.render" (list $ .) | nindent 4 }}{{ end }}
    {{- end }}
{{- end }}
