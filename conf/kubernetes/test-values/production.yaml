# SPDX-License-Identifier: Apache-2.0
clusterSecret: tailrace-nodes
tls: { secret: tailrace-tls }
admin: { secret: tailrace-admin }
external: { enabled: true, domain: kafka.example.org, loadBalancerSourceRanges: [192.0.2.0/24] }
stateless: { enabled: true }
scaleDown: { drain: always }
config:
  super.users: ["User:a", "User:b"]
  http.allowed.origins: ["https://a.example.org", "https://b.example.org"]
prometheus: { podMonitor: true, rules: true, labels: { release: monitoring }, endpoint: { interval: 15s } }
services: { http: { type: LoadBalancer, annotations: { example.org/internal: "true" } } }
volumes:
  - { name: backup, persistentVolumeClaim: { claimName: backup } }
  - { name: trust, configMap: { name: trust } }
volumeMounts:
  - { name: backup, mountPath: /backup }
  - { name: trust, mountPath: /etc/trust }
labels: { team: events }
podLabels: { tier: data, app.kubernetes.io/name: ignored }
podAnnotations: { example.org/owner: events }
serviceAccount: { create: true, annotations: { example.org/role: backup } }
openShift: true
