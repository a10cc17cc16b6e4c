# An ensemble of three; the Helm chart in the directory chart adds TLS, passwords and backups (troupe help kubernetes).
# Build the image, push it to your cluster's registry, set its name below, then run
#   kubectl create secret generic troupe --from-literal join-token="$(openssl rand -hex 32)"
#   kubectl apply -f kubernetes.yaml
# Clients in the cluster connect to troupe-client:2181. To scale, change replicas and --bootstrap-expect together. A stopped pod remains
# a member, so run `kubectl exec troupe-0 -- troupe leave --above N --yes` before you scale down to N pods.
# Apply a change only while all pods are ready, because Kubernetes restarts a pod even if another one is down.
apiVersion: v1
kind: Service
metadata:
  name: troupe-client
  labels: {app: troupe}
spec:
  selector: {app: troupe}
  ports:
    - {name: client, port: 2181, targetPort: client}
---
# Members discover each other through the DNS names of this headless service, even before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: troupe
  labels: {app: troupe}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: troupe}
  ports:
    - {name: client, port: 2181, targetPort: client}
    - {name: quorum, port: 2888, targetPort: quorum}
    - {name: election, port: 3888, targetPort: election}
---
# Any host that can reach the quorum and election ports can become a member, so only pods of this StatefulSet may connect to them. The
# admin port is open for kubelet's probes and for monitoring. Operator commands need a role, unless they run in a pod of this
# StatefulSet: kubectl exec troupe-0 -- troupe leave 4
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: troupe
  labels: {app: troupe}
spec:
  podSelector:
    matchLabels: {app: troupe}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: client}
        - {port: admin}
    - from:
        - podSelector:
            matchLabels: {app: troupe}
      ports:
        - {port: quorum}
        - {port: election}
---
# Node drains evict one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: troupe
  labels: {app: troupe}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: troupe}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: troupe
  labels: {app: troupe}
spec:
  serviceName: troupe
  replicas: 3
  # At the first start and after a full stop, a pod needs the other pods to become ready, so it must not wait for its predecessor.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: troupe}
  template:
    metadata:
      labels: {app: troupe}
    spec:
      # The preStop hook uses up to 20 of these seconds.
      terminationGracePeriodSeconds: 60
      # The environment variables that Kubernetes generates for services also start with TROUPE_, and would be read as settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: troupe}
      containers:
        - name: troupe
          image: troupe:0.8.0
          # --join names the headless service above. The ensemble is bootstrapped only when pods 0 to 2 have found each other and all
          # are empty, so a pod with a new volume never bootstraps a second ensemble.
          args: [serve, --join, troupe, --bootstrap-expect, "3"]
          env:
            # Use a subdirectory, because the root of some volumes contains lost+found.
            - {name: TROUPE_DATA_DIR, value: /data/troupe}
            # Only servers with this token can join. Without the Secret, only the NetworkPolicy keeps other servers out.
            - name: TROUPE_JOIN_TOKEN
              valueFrom:
                secretKeyRef: {name: troupe, key: join-token, optional: true}
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: admin, containerPort: 8080}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # Clients are routed to the pod only while it can serve them, which requires a quorum.
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
          # This probe fails only if the process hangs, never while it loads its data or waits for a quorum.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              # Delays the stop while another member is down, to preserve the quorum. After 20 seconds the pod stops anyway.
              httpGet: {path: "/safe-to-stop?wait=20", port: admin}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
