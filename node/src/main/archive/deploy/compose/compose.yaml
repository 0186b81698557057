# Three Walrus nodes on one machine. Build the image localhost/walrus first, and then run in this directory:
#
#   echo "WALRUS_CLUSTER_SECRET=$(openssl rand -hex 32)" > .env
#   docker compose up --detach --wait
#   docker compose exec walrus1 walrus cluster health
#
# The ports are published on the loopback address only, because the nodes use neither tokens nor TLS.
# The console shows entries once you turn on tokens with compose.tokens.yaml.
name: walrus

x-node: &node
  image: localhost/walrus
  command: [node]
  restart: unless-stopped
  stop_grace_period: 30s
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/8180 && printf 'GET /health/ready HTTP/1.0\r\nHost:localhost\r\n\r\n' >&3 && head -n 1 <&3 | grep -q ' 200 '
    interval: 5s
    timeout: 3s
    start_period: 5m

x-environment: &environment
  WALRUS_CLUSTER_SECRET: ${WALRUS_CLUSTER_SECRET:?set it in the file .env, for example to the output of openssl rand -hex 32}
  # Node 1 creates the cluster only if all of these nodes report that they belong to none.
  WALRUS_JOIN: walrus1:6000,walrus2:6000,walrus3:6000
  WALRUS_BOOTSTRAP: "true"
  WALRUS_DATA_DIR: /data
  WALRUS_CLIENT_HOST: 0.0.0.0
  WALRUS_RAFT_HOST: 0.0.0.0
  WALRUS_HTTP_HOST: 0.0.0.0
  WALRUS_HTTP_PORT: "8180"
  WALRUS_KAFKA_PORT: "9092"

# Other containers use the default listener, such as walrus1:8080 and walrus1:9092. The published ports lead to the
# listener "outside", which advertises them. It admits anonymous clients unless you use compose.tokens.yaml.
services:
  walrus1:
    <<: *node
    environment:
      <<: *environment
      WALRUS_NODE_ID: "1"
      WALRUS_RAFT_ADVERTISE_HOST: walrus1
      WALRUS_CLIENT_ADVERTISE: walrus1:8080
      WALRUS_KAFKA_ADVERTISE: walrus1:9092
      WALRUS_LISTENERS: >-
        outside logins=anonymous+token+password+scram
        client-port=8090 client-advertise=127.0.0.1:8080
        kafka-port=9094 kafka-advertise=127.0.0.1:19092
    ports: ["127.0.0.1:8080:8090", "127.0.0.1:19092:9094", "127.0.0.1:8180:8180"]
    volumes: ["data1:/data"]

  walrus2:
    <<: *node
    environment:
      <<: *environment
      WALRUS_NODE_ID: "2"
      WALRUS_RAFT_ADVERTISE_HOST: walrus2
      WALRUS_CLIENT_ADVERTISE: walrus2:8080
      WALRUS_KAFKA_ADVERTISE: walrus2:9092
      WALRUS_LISTENERS: >-
        outside logins=anonymous+token+password+scram
        client-port=8090 client-advertise=127.0.0.1:8081
        kafka-port=9094 kafka-advertise=127.0.0.1:19093
    ports: ["127.0.0.1:8081:8090", "127.0.0.1:19093:9094", "127.0.0.1:8181:8180"]
    volumes: ["data2:/data"]

  walrus3:
    <<: *node
    environment:
      <<: *environment
      WALRUS_NODE_ID: "3"
      WALRUS_RAFT_ADVERTISE_HOST: walrus3
      WALRUS_CLIENT_ADVERTISE: walrus3:8080
      WALRUS_KAFKA_ADVERTISE: walrus3:9092
      WALRUS_LISTENERS: >-
        outside logins=anonymous+token+password+scram
        client-port=8090 client-advertise=127.0.0.1:8082
        kafka-port=9094 kafka-advertise=127.0.0.1:19094
    ports: ["127.0.0.1:8082:8090", "127.0.0.1:19094:9094", "127.0.0.1:8182:8180"]
    volumes: ["data3:/data"]

volumes:
  data1:
  data2:
  data3:
