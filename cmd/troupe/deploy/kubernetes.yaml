# An ensemble of three. Build the image, push it where your cluster finds it, put its name below, then
#   kubectl apply -f kubernetes.yaml
# Clients in the cluster reach troupe-client:2181. To add members:
#   kubectl scale statefulset troupe --replicas 5
# To remove some, run `troupe leave` for each before scaling down: a stopped pod remains a member (see "Change members" in the manual).
# For a single server set both replicas and --bootstrap-expect to 1, and raise both when it grows.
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
# The members find each other by the names of this service, also before they are ready.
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
# Who reaches the ports between members can become one: only pods of this set do. The admin port is for kubelet's probes and for
# monitoring; who asks it for a restart from another machine needs a password.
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
# Drains of nodes take one member at a time.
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
  # At the first start and after a stop of all, each pod needs the others to become ready, so none may wait for its predecessor.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: troupe}
  template:
    metadata:
      labels: {app: troupe}
    spec:
      # The hook before the stop takes up to 20 of these seconds.
      terminationGracePeriodSeconds: 60
      # The variables that Kubernetes makes from services begin with TROUPE_ too and are not meant as settings.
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
          image: troupe:dev
          # The name of the service above: by it the pods find each other. They create an ensemble only when pods 0 to 2 have met and
          # all are empty, so a pod with a new volume never starts a second one.
          args: [serve, --join, troupe, --bootstrap-expect, "3"]
          env:
            # A folder of its own: some volumes have a folder lost+found.
            - {name: TROUPE_DATA_DIR, value: /data/troupe}
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: admin, containerPort: 8080}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # Clients are sent here while they are served, for which there must be a quorum.
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
          # Only a process that hangs is ended, never one that recovers or looks for a quorum.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              # Waits while another member is away, so that a majority goes on. After 20 seconds the stop goes on in any case.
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
