# shellcheck shell=bash
# What .ci/run and .ci/deep share: the tools that the tests need, and steps that are timed and cannot pass by skipping.
# The script that includes this file sets $work to a directory for its results, and $hang_minutes to the limit of a test.

root=$PWD
work=${work:?}
hang_minutes=${hang_minutes:?}
# The servers and the jars of the releases never change, so all clones share them.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/walrus-ci
seaweedfs=4.18
garage=2.2.0
PATH=$PATH:$cache/seaweedfs-$seaweedfs/bin:$cache/bin
# By default, Maven compiles a module again whenever it has just packaged one of its dependencies.
already_compiled=-Dmaven.compiler.useIncrementalCompilation=false

# Huge pages spare the compiler, the linter and the tests most page faults. Only Linux has this option.
huge_pages=
if grep -qsF '[madvise]' /sys/kernel/mm/transparent_hugepage/enabled; then
  huge_pages=-XX:+UseTransparentHugePages
fi
export MAVEN_OPTS="$huge_pages ${MAVEN_OPTS:-}"

fail() {
  echo "error: $*" >&2
  exit 1
}

# Takes pairs of COMMAND:PACKAGE, and installs Debian's package for each command or file that is missing.
install_from_debian() {
  local pair missing=()
  for pair; do
    command -v "${pair%:*}" >/dev/null || [ -e "${pair%:*}" ] || missing+=("${pair#*:}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v apt-get >/dev/null || fail "there is no apt-get to install these packages, so please install them: ${missing[*]}"
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}"
}

# Installs a package's version in $cache/PACKAGE-VERSION, unless it is there.
install_from_conda() {
  local prefix=$cache/$1-$2
  [ ! -e "$prefix/installed" ] || return 0
  command -v micromamba >/dev/null || fail "micromamba must be on the PATH to install $1 $2 from conda-forge"
  # An interrupted installation is started again.
  rm -rf "$prefix"
  micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "$1=$2"
  touch "$prefix/installed"
}

# Installing the whole package would start a Prometheus server.
install_promtool() {
  local download
  download=$(mktemp -d)
  apt-get update -qq
  (cd "$download" && apt-get download -qq prometheus && dpkg -x ./*.deb .)
  install -D "$download/usr/bin/promtool" "$cache/bin/promtool"
  rm -rf "$download"
}

install_tools() {
  [ "$(id -u)" = 0 ] || fail "$0 mounts disks and creates networks, so it must run as root. 'mvn verify -Pslow' does not."
  install_from_debian chromium:chromium kcat:kcat strace:strace busybox:busybox xfs_io:xfsprogs mkfs.ext4:e2fsprogs \
    ip:iproute2 /usr/lib/python3/dist-packages/yaml:python3-yaml
  install_from_conda seaweedfs "$seaweedfs"
  command -v promtool >/dev/null || install_promtool
}

summary() {
  java -XX:TieredStopAtLevel=1 "$root/integration-tests/src/shared/java/io/walrus/testing/TestSummary.java" "$@"
}

# Runs Maven. Fails if it runs no test, or if a test fails or is skipped without being listed. No test is repeated.
maven_tests() {
  local results
  results=$(mktemp "$work/$step.XXXXXX.tsv")
  mvn -B -ntp -Dwalrus.results="$results" -Dwalrus.released.dir="$cache/released" \
    -Dwalrus.hangMinutes="$hang_minutes" -Dsurefire.pages="$huge_pages" "$@"
  summary check "$results" "$root/.ci/allowed-skips.txt"
}

# The same for a checkout that is already built.
built_tests() {
  maven_tests test "$already_compiled" -Denforcer.skip -pl '!node/examples' \
    -Dsurefire.failIfNoSpecifiedTests=false "$@"
}

check_deployment() {
  /usr/bin/python3 integration-tests/src/deployment/check-networks "$1"
}

minutes() {
  printf '%3d:%02d' $(($1 / 60)) $(($1 % 60))
}

# Runs a function as a named step, and records its outcome in $work/NAME.step and its output in $work/NAME.log. It
# returns 0 even if the step fails, because bash would ignore "set -e" within the step if the caller tested the status.
run_step() {
  local step=$1 start=$SECONDS outcome=passed commit
  commit=$(git describe --always --dirty --exclude='*')
  echo "== $step"
  rm -f "$work/$step".*
  set +e
  (
    set -e
    "${@:2}"
  ) 2>&1 | tee "$work/$step.log"
  [ "${PIPESTATUS[0]}" = 0 ] || outcome=FAILED
  set -e
  printf '%-18s %s  %s at %s\n' "$step" "$(minutes $((SECONDS - start)))" "$outcome" "$commit" | tee "$work/$step.step"
}

has_passed() {
  grep -qs ' passed at ' "$work/$1.step"
}

# Prints the slowest classes and the times of the named steps, and ends the script unless all of them passed.
finish() {
  local step status=0
  echo "== summary"
  for step; do
    find "$work" -name "$step.*.tsv" -exec cat {} +
  done >"$work/results"
  summary print "$work/results"
  for step; do
    cat "$work/$step.step" 2>/dev/null || printf '%-26s not run\n' "$step"
    has_passed "$step" || status=1
  done
  printf '%-18s %s  on %d cores of%s\n' "this run" "$(minutes $SECONDS)" "$(nproc)" \
    "$(grep -m 1 'model name' /proc/cpuinfo | cut -d : -f 2)"
  [ $status = 0 ] || fail "not every step passed; their logs are in $work"
}
