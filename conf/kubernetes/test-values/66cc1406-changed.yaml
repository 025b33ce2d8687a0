# SPDX-License-Identifier: Apache-2.0
# Every key of 66cc1406, with another value than its default.
image: { repository: example.org/tailrace, tag: 0.2, pullPolicy: Always }
replicas: 5
storage: { size: 100Gi, class: fast }
resources: { limits: { cpu: 2, memory: 4Gi } }
config: { log.segment.bytes: 268435456, auto.create.topics.enable: false, listener.security.protocol.map: "SSL:SASL_SSL" }
env: [{ name: TAILRACE_SSL_KEY_PASSWORD, valueFrom: { secretKeyRef: { name: tls, key: password } } }]
clusterSecret: nodes
tls: { secret: tls, file: server.pem }
stateless: { enabled: true, minReplicas: 1, maxReplicas: 4, cpuPercent: 50, resources: { limits: { memory: 2Gi } } }
gracePeriodSeconds: 20
scaleDown: { drain: always, arguments: [--tls, --login, "admin:secret"] }
pod:
  imagePullSecrets: [{ name: registry }]
  tolerations: [{ key: dedicated, operator: Exists }]
  securityContext: { runAsUser: 1234 }
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app.kubernetes.io/name: tailrace } } }
