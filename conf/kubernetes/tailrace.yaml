# SPDX-License-Identifier: Apache-2.0
# Three nodes: kubectl create secret generic tailrace --from-literal=cluster-secret="$(head -c 24 /dev/urandom | base64)"; kubectl apply -f conf/kubernetes
# Clients inside the cluster use tailrace-clients:9092. The ports from 9192 are for nodes alone: the policy below says so.
apiVersion: v1
kind: Service
metadata: { name: tailrace }
spec:
  clusterIP: None
  # Nodes must find each other before they are ready: none is, before more than half are there.
  publishNotReadyAddresses: true
  selector: { app: tailrace }
  ports:
    - { name: kafka, port: 9092 }
    - { name: quorum, port: 9192 }
    - { name: membership, port: 9193 }
    - { name: bus, port: 9194 }
---
apiVersion: v1
kind: Service
metadata: { name: tailrace-clients }
spec:
  selector: { app: tailrace }
  ports:
    - { name: kafka, port: 9092 }
    - { name: http, port: 8080 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: tailrace }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: tailrace } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: tailrace }
spec:
  podSelector: { matchLabels: { app: tailrace } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9092 }, { port: 8080 }]
    - from: [{ podSelector: { matchLabels: { app: tailrace } } }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: tailrace }
spec:
  serviceName: tailrace
  replicas: 3
  # All at once: the first alone could not begin a cluster and would never be ready.
  podManagementPolicy: Parallel
  # Load balancers must have added a new pod before the next one sends its browsers away.
  minReadySeconds: 10
  selector: { matchLabels: { app: tailrace } }
  template:
    metadata: { labels: { app: tailrace } }
    spec:
      # Pods that stop together wait until other nodes have what only they had: an hour at most. A restart takes seconds.
      # This is controlled.shutdown.wait.ms, 60 s for the rest of a stop, and the preStop hook.
      terminationGracePeriodSeconds: 3645
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app: tailrace } }
      containers:
        - name: tailrace
          image: tailrace:latest
          # An image that is loaded into the nodes of kind or minikube is in no registry.
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          command: [sh, -c]
          # tailrace-0 is node 1. The pod knows its full name before the DNS server does.
          args:
            - >-
              export TAILRACE_NODE_ID=$((${POD_NAME##*-} + 1));
              export TAILRACE_CLUSTER_LISTENER=$(hostname -f):9192;
              export TAILRACE_ADVERTISED_LISTENERS=PLAINTEXT://$(hostname -f):9092;
              exec bin/tailrace start
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: TAILRACE_LISTENERS, value: "PLAINTEXT://0.0.0.0:9092" }
            - { name: TAILRACE_HTTP_HOST, value: "0.0.0.0" }
            # The headless service stands for all nodes. Keep the number equal to "replicas": no second cluster
            # then begins while any pod has data.
            - { name: TAILRACE_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS, value: "tailrace:9192" }
            - { name: TAILRACE_CLUSTER_BEGIN_NODES, value: "3" }
            - { name: TAILRACE_CLUSTER_SECRET_FILE, value: /etc/tailrace/cluster-secret }
            - { name: TAILRACE_MIN_INSYNC_REPLICAS, value: "2" }
            - { name: TAILRACE_CONTROLLED_SHUTDOWN_WAIT_MS, value: "3580000" }
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: http, containerPort: 8080 }
            - { name: quorum, containerPort: 9192 }
            - { name: membership, containerPort: 9193 }
            - { name: bus, containerPort: 9194 }
          # An update stops the next pod when the replicas of this one are in sync, which takes as long as there is to copy: up to a day here.
          startupProbe: { httpGet: { path: "/readyz?replicas=in-sync", port: http }, periodSeconds: 3, failureThreshold: 28800 }
          # Fails while another cluster serves behind the same name. The limits let a busy node stay ready.
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 3, timeoutSeconds: 10, failureThreshold: 3 }
          # Without this delay, a node can close its ports while the service still sends it new connections.
          lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
          livenessProbe: { tcpSocket: { port: quorum }, periodSeconds: 10, failureThreshold: 6 }
          # The heap is a quarter of the limit, buffers three eighths.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/tailrace }
            - { name: secret, mountPath: /etc/tailrace, readOnly: true }
      volumes:
        - { name: secret, secret: { secretName: tailrace } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
