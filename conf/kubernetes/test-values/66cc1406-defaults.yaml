# SPDX-License-Identifier: Apache-2.0
# helm install tailrace conf/kubernetes/helm
# Every key can be changed later but those of "storage". To remove nodes, lower "replicas": the upgrade first moves their data to the others.
image: { repository: tailrace, tag: "", pullPolicy: IfNotPresent }

# Nodes that keep the data. The first three begin the cluster.
replicas: 3
storage: { size: 20Gi, class: "" }
# The heap is a quarter of the memory limit, buffers three eighths.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# Keys of conf/tailrace.properties, such as num.partitions: 6
config:
  min.insync.replicas: 2
# Further variables, such as passwords: { name: TAILRACE_SSL_KEY_PASSWORD, valueFrom: { secretKeyRef: { name: tls, key: password } } }
env: []

# What only the nodes know: a secret with the key cluster-secret. One is made if you name none; name one where charts are rendered without the cluster.
clusterSecret: ""

# Encrypts the ports for clients and browsers. The secret's file holds the private key (PKCS #8) and then the certificates, as cert-manager writes
# with additionalOutputFormats: [{type: CombinedPEM}]. A renewed file is read without a restart.
tls: { secret: "", file: tls-combined.pem }

# Nodes that keep no data: they serve clients, browsers and the console, and an autoscaler adds and removes them.
stateless:
  enabled: false
  minReplicas: 2
  maxReplicas: 10
  cpuPercent: 70
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 1Gi }

# Pods that stop together wait until other nodes have what only they had, and at most so long. A restart takes seconds.
gracePeriodSeconds: 3600

scaleDown:
  # auto: moves the data before an upgrade that lowers "replicas". always: before every upgrade, for tools that render charts without the cluster. never
  drain: auto
  # Further words of the command "tailrace scale", such as --tls and --user
  arguments: []

# Added to all pods: tolerations, nodeSelector, topologySpreadConstraints ...
pod: {}
