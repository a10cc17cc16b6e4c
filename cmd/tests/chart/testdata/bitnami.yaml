# Values as a user of Bitnami's chart might have them.
nameOverride: zookeeper
replicaCount: 1
heapSize: 2048
logLevel: ERROR
podManagementPolicy: Parallel
volumePermissions: {enabled: false}
livenessProbe: {initialDelaySeconds: 30, probeCommandTimeout: 3}
auth:
  client: {enabled: true, clientUser: kafka, serverUsers: kafka, existingSecret: client-passwords}
  quorum: {enabled: true, learnerUser: zk, serverUsers: zk, existingSecret: quorum-passwords}
tls:
  client: {enabled: true, existingSecret: stores, existingSecretKeystoreKey: server.jks, keystorePassword: for-tests-only}
persistence: {existingClaim: zookeeper-data}
