# The assertions of the deployment checks.

# Usage: expect DESCRIPTION EXPECTED ACTUAL
expect() {
  if [ "$2" != "$3" ]; then
    echo "FAILED: $1: expected '$2', got '$3'" >&2
    exit 1
  fi
  echo "ok after $SECONDS s: $1"
}

# Usage: await DESCRIPTION COMMAND...
# Repeats the command until it succeeds, for at most $await_seconds.
await() {
  local deadline=$((SECONDS + await_seconds))
  until "${@:2}"; do
    ((SECONDS < deadline)) || expect "$1" success 'a timeout'
    sleep 1
  done
  echo "ok after $SECONDS s: $1"
}

# Usage: compose_health_check COMPOSE_FILE
# Prints the shell command with which Compose checks that a node is ready.
compose_health_check() {
  grep -o 'exec 3<>.*' "$1"
}
