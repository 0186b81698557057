# Makes the nodes of compose.yaml require the tokens in tokens/tokens.json, which also lets the console show entries.
# To use this file, add the following line to .env:
#
#   COMPOSE_FILE=compose.yaml:compose.tokens.yaml

x-node: &node
  # With a directory, the nodes also see a file that an editor has replaced.
  volumes: ["./tokens:/etc/walrus/tokens:ro"]

x-environment: &environment
  WALRUS_TOKENS_FILE: /etc/walrus/tokens/tokens.json

# These are the listeners of compose.yaml without anonymous logins. If you change an address, change it in both files.
services:
  walrus1:
    <<: *node
    environment:
      <<: *environment
      WALRUS_LISTENERS: >-
        outside logins=token+password+scram
        client-port=8090 client-advertise=127.0.0.1:8080
        kafka-port=9094 kafka-advertise=127.0.0.1:19092

  walrus2:
    <<: *node
    environment:
      <<: *environment
      WALRUS_LISTENERS: >-
        outside logins=token+password+scram
        client-port=8090 client-advertise=127.0.0.1:8081
        kafka-port=9094 kafka-advertise=127.0.0.1:19093

  walrus3:
    <<: *node
    environment:
      <<: *environment
      WALRUS_LISTENERS: >-
        outside logins=token+password+scram
        client-port=8090 client-advertise=127.0.0.1:8082
        kafka-port=9094 kafka-advertise=127.0.0.1:19094
