# Three Walrus nodes on Kubernetes. Set the image and the volume size below, and then run:
#
#   kubectl create secret generic walrus --from-literal=cluster-secret="$(openssl rand -hex 32)"
#   kubectl apply -f walrus.yaml
#   kubectl exec walrus-0 -- walrus cluster health
#
# The nodes use neither tokens nor TLS, so every pod that can reach them can read, write and delete data.
# Clients outside Kubernetes must log in, so they are refused until you have tokens or users.
# To turn on tokens, which also lets the console show entries, run:
#
#   kubectl create secret generic walrus-tokens --from-file=tokens.json
#   kubectl set env statefulset/walrus WALRUS_TOKENS_FILE=/etc/walrus/tokens/tokens.json

# Gives each pod a stable DNS name. A node becomes ready only after it has reached the others, so the names must
# resolve before the pods are ready.
apiVersion: v1
kind: Service
metadata:
  name: walrus-nodes
  labels: {app.kubernetes.io/name: walrus}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: walrus}
  ports:
    - {name: client, port: 8080}
    - {name: raft, port: 6000}
    - {name: kafka, port: 9092}
    - {name: http, port: 8180}
---
# The address for clients. It leads only to nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: walrus
  labels: {app.kubernetes.io/name: walrus}
spec:
  selector: {app.kubernetes.io/name: walrus}
  ports:
    - {name: client, port: 8080}
    - {name: kafka, port: 9092}
    - {name: console, port: 8180}
---
# Clients outside Kubernetes must reach each node, so every pod needs one of these services. Its ports are 30000 and
# 30040 plus the node's id, on the pod's machine. The policy Local preserves a client's IP address for ACLs.
# A NodePort can exist only once in a Kubernetes cluster. For a second installation, either leave these services out,
# or give it other ports:
#
#   kubectl apply -f walrus.yaml -l '!walrus-outside'
#   sed -E 's/ 300([04][0-9])/ 301\1/g' walrus.yaml | kubectl apply -f -
apiVersion: v1
kind: Service
metadata:
  name: walrus-0-outside
  labels: {app.kubernetes.io/name: walrus, walrus-outside: "true"}
spec:
  type: NodePort
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: walrus-0}
  ports:
    - {name: client, port: 8090, nodePort: 30001}
    - {name: kafka, port: 9094, nodePort: 30041}
---
apiVersion: v1
kind: Service
metadata:
  name: walrus-1-outside
  labels: {app.kubernetes.io/name: walrus, walrus-outside: "true"}
spec:
  type: NodePort
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: walrus-1}
  ports:
    - {name: client, port: 8090, nodePort: 30002}
    - {name: kafka, port: 9094, nodePort: 30042}
---
apiVersion: v1
kind: Service
metadata:
  name: walrus-2-outside
  labels: {app.kubernetes.io/name: walrus, walrus-outside: "true"}
spec:
  type: NodePort
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: walrus-2}
  ports:
    - {name: client, port: 8090, nodePort: 30003}
    - {name: kafka, port: 9094, nodePort: 30043}
---
# A segment has three replicas and needs two of them, however many nodes the cluster has.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: walrus
  labels: {app.kubernetes.io/name: walrus}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: walrus}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: walrus
  labels: {app.kubernetes.io/name: walrus}
spec:
  serviceName: walrus-nodes
  replicas: 3
  # No node is ready without a majority, so an ordered start would wait for the first pod forever.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: walrus}
  template:
    metadata:
      labels: {app.kubernetes.io/name: walrus}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8180"
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # In production, change the first constraint to DoNotSchedule, so that no machine holds two nodes.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: walrus}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: walrus}
      containers:
        - name: walrus
          image: registry.example.com/walrus:0.7.0
          # Node ids start at 1, so pod walrus-0 is node 1.
          command:
            - sh
            - -c
            - |
              export WALRUS_NODE_ID=`expr "${POD_NAME##*-}" + 1`
              export WALRUS_LISTENERS="outside \
                client-port=8090 client-advertise=$OUTSIDE_HOST:`expr 30000 + $WALRUS_NODE_ID` \
                kafka-port=9094 kafka-advertise=$OUTSIDE_HOST:`expr 30040 + $WALRUS_NODE_ID`"
              exec walrus node
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # The address at which clients outside Kubernetes reach this pod's machine.
            - name: OUTSIDE_HOST
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            # Change cluster.local if your cluster has another domain. A name without it would first be sent to the
            # upstream DNS server, and would not resolve if that server does not answer.
            - name: DOMAIN
              value: walrus-nodes.$(POD_NAMESPACE).svc.cluster.local
            - name: WALRUS_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: walrus, key: cluster-secret}}
            # Node 1 creates the cluster only if all of these nodes report that they belong to none. If it loses its
            # volume later, it joins the others, or waits for them.
            - name: WALRUS_JOIN
              value: walrus-0.$(DOMAIN):6000,walrus-1.$(DOMAIN):6000,walrus-2.$(DOMAIN):6000
            - {name: WALRUS_BOOTSTRAP, value: "true"}
            - {name: WALRUS_DATA_DIR, value: /data}
            - {name: WALRUS_CLIENT_HOST, value: 0.0.0.0}
            - {name: WALRUS_RAFT_HOST, value: 0.0.0.0}
            - {name: WALRUS_HTTP_HOST, value: 0.0.0.0}
            - {name: WALRUS_HTTP_PORT, value: "8180"}
            - {name: WALRUS_KAFKA_PORT, value: "9092"}
            - {name: WALRUS_RAFT_ADVERTISE_HOST, value: "$(POD_NAME).$(DOMAIN)"}
            - {name: WALRUS_CLIENT_ADVERTISE, value: "$(POD_NAME).$(DOMAIN):8080"}
            - {name: WALRUS_KAFKA_ADVERTISE, value: "$(POD_NAME).$(DOMAIN):9092"}
            # The node has no zone unless your cluster copies this label from machines to their pods.
            - name: WALRUS_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # The rest of the memory is for direct buffers and the page cache.
            - {name: JAVA_TOOL_OPTIONS, value: "-XX:MaxRAMPercentage=40"}
          ports:
            - {name: client, containerPort: 8080}
            - {name: raft, containerPort: 6000}
            - {name: kafka, containerPort: 9092}
            - {name: http, containerPort: 8180}
            - {name: outside-client, containerPort: 8090}
            - {name: outside-kafka, containerPort: 9094}
          # The HTTP port opens when the log has been recovered, which may take up to 30 minutes. This probe does not
          # use /health/ready, because restarting a node that waits for a majority does not help.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          # A rolling update or an eviction stops the next pod as soon as this probe succeeds. minReadySeconds is no
          # substitute, because many versions of Kubernetes ignore it with the Parallel policy.
          readinessProbe:
            httpGet: {path: /health/caught-up, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # There is no CPU limit, because a throttled node misses heartbeats and loses its lease.
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: tokens, mountPath: /etc/walrus/tokens, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: tokens, secret: {secretName: walrus-tokens, optional: true}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
