# Makes the nodes of compose.yaml require the tokens in tokens/tokens.json, which also lets the console show entries.
# To use this file, add the following line to .env:
#
#   COMPOSE_FILE=compose.yaml:compose.tokens.yaml

x-tokens: &tokens
  environment:
    WALRUS_TOKENS_FILE: /etc/walrus/tokens/tokens.json
  # With a directory, the nodes also see a file that an editor has replaced.
  volumes: ["./tokens:/etc/walrus/tokens:ro"]

services:
  walrus1: *tokens
  walrus2: *tokens
  walrus3: *tokens
