"""Installs the clients of versions.ini into the build directory, with each language's package manager."""

import configparser
import functools
import re
import shlex
import shutil
import sys
from pathlib import Path

from shell import BUILD, ROOT, SOURCES, Command, run

VERSIONS = configparser.ConfigParser()
VERSIONS.optionxform = str
VERSIONS.read(SOURCES / "versions.ini")
KAFKA_VERSION = re.search(r"<kafka.version>(.+?)<", (ROOT / "pom.xml").read_text())[1]

# The scripts of Kafka's distribution that tests call, and their main classes.
KAFKA_SCRIPTS = {
    "connect-mirror-maker.sh": "org.apache.kafka.connect.mirror.MirrorMaker",
    "kafka-acls.sh": "org.apache.kafka.tools.AclCommand",
    "kafka-configs.sh": "org.apache.kafka.tools.ConfigCommand",
    "kafka-console-consumer.sh": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "kafka-consumer-groups.sh": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-get-offsets.sh": "org.apache.kafka.tools.GetOffsetShell",
    "kafka-run-class.sh": "",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
}


class MissingTool(Exception):
    pass


def require(tool, purpose):
    if not shutil.which(tool):
        raise MissingTool(f"{purpose} needs '{tool}' on the PATH; install it, or name the clients to run")


def install(name: str, commands: list[Command], inputs: str = "") -> Path:
    """Runs the commands in a new directory, unless they have succeeded there before with the same inputs."""
    directory = BUILD / name
    stamp = directory / "installed"
    if not (stamp.exists() and stamp.read_text() == str(commands) + inputs):
        print(f"installing {directory}", flush=True)
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        for command in commands:
            run(command, cwd=directory, timeout=900)
        stamp.write_text(str(commands) + inputs)
    return directory


def pins(section, separator):
    return [name + separator + version for name, version in VERSIONS[section].items()]


def python(script):
    directory = install("python", [[sys.executable, "-m", "venv", "."], ["bin/pip", "install", *pins("pip", "==")]])
    return [directory / "bin/python", SOURCES / "drivers" / script]


def go(package):
    require("go", package)
    directory = install("go", [["go", "mod", "init", "drivers"], ["go", "get", *pins("go", "@")]])
    for source in ("driver", package):
        shutil.copytree(SOURCES / "drivers" / source, directory / source, dirs_exist_ok=True)
    run(["go", "build", "-mod=mod", "-buildvcs=false", "-o", "bin/", f"./{package}"], cwd=directory, timeout=900)
    return [directory / "bin" / package]


def go_tests(name: str, module: str, package: str, *flags: str) -> tuple[Path, Path]:
    """Compiles the tests of a package. Returns their program, and the directory in which it must run."""
    require("go", name)
    directory = install(f"suite-{name}", [
        ["go", "mod", "init", "suite"], ["go", "get", "-t", f"{package}@{VERSIONS['go'][module]}"],
        ["go", "test", "-mod=mod", "-vet=off", *flags, "-c", "-o", "tests", package],
        ["sh", "-c", f"go list -mod=mod -f '{{{{.Dir}}}}' {package} > sources"]])
    return directory / "tests", Path((directory / "sources").read_text().strip())


def franz_go_tests_for_crashes(sources: Path) -> Path:
    """Compiles a copy of franz-go's tests in which TestTxnEtl tolerates a dead broker. The client is unchanged.

    The client reports ErrGroupSession when it loses its coordinator, and then rejoins by itself. It also gives up on
    a request if FindCoordinator is refused a connection twice in a row, as happens when it picks a dead broker and
    then that broker's seed address. The dialer therefore returns an error that the client retries. It must still be a
    dial error, or the client would keep its dead coordinator until that node is back.
    """
    dialer = ("Dialer(func(ctx context.Context, network, host string) (net.Conn, error) { "
              "c, err := new(net.Dialer).DialContext(ctx, network, host); "
              r'if err != nil { return nil, \&net.OpError{Op: "dial", Err: net.ErrClosed} }; return c, nil }),')
    others = ("slices.DeleteFunc(&, func(e FetchError) bool "
              "{ _, rejoins := e.Err.(*ErrGroupSession); return rejoins })")
    return install("franz-go-for-crashes", [
        ["cp", "-R", sources.parents[1], "module"], ["chmod", "-R", "u+w", "module"],
        ["sed", "-i.orig", f"s/fetches.Errors()/{others}/", "module/pkg/kgo/txn_test.go"],
        ["sed", "-i.orig", f"s/AlwaysRetryEOF(),/& {dialer}/", "module/pkg/kgo/helpers_test.go"],
        ["go", "-C", "module", "test", "-vet=off", "-c", "-o", "../tests", "./pkg/kgo"]]) / "tests"


def toxiproxy() -> Path:
    require("go", "toxiproxy")
    package = f"github.com/Shopify/toxiproxy/v2/cmd/server@{VERSIONS['suites']['toxiproxy']}"
    return install("toxiproxy", [["env", f"GOBIN={BUILD / 'toxiproxy'}", "go", "install", package]]) / "server"


def librdkafka_tests() -> Path:
    """Builds librdkafka from the source in Confluent's npm package, and returns the directory of its tests.

    With the consumer protocol, test 0118 passes only if its first consumer joins first, so the second must wait for it.
    """
    for tool in ("npm", "make", "cc", "c++"):
        require(tool, "librdkafka")
    package = f"@confluentinc/kafka-javascript@{VERSIONS['suites']['@confluentinc/kafka-javascript']}"
    await_first = ("while (!test_consumer_group_protocol_classic() \\&\\& !rebalances) "
                   "exp_msg_cnt_c1_pre -= test_consumer_poll_once(c1, NULL, 100);")
    return install("suite-librdkafka", [
        ["npm", "pack", package], ["sh", "-c", "tar xzf *.tgz --strip-components=3 package/deps/librdkafka"],
        ["sed", "-i.orig", f"s/test_consumer_subscribe(c1, topic);/& {await_first}/", "tests/0118-commit_rebalance.c"],
        ["./configure", "--no-download", "--disable-curl", "--disable-gssapi", "--disable-optimization",
         "--disable-debug-symbols"],
        ["make", "-j2", "libs"], ["make", "-j2", "-C", "tests", "build"]]) / "tests"


def node(script):
    require("npm", script)
    directory = install("node", [["npm", "install", "--prefix", ".", "--no-package-lock", *pins("npm", "@")]])
    return ["node", shutil.copy(SOURCES / "drivers" / script, directory)]


def kcat():
    """Uses the installed kcat, or unpacks Debian's packages, which needs no root."""
    version = VERSIONS["apt"]["kcat"]
    command = ["kcat"]
    if not shutil.which("kcat"):
        require("apt-get", "Without an installed kcat, the check")
        directory = install("kcat", [["apt-get", "download", f"kcat={version}-*", "librdkafka1", "libyajl2"],
                                     ["sh", "-c", 'for package in *.deb; do dpkg -x "$package" .; done']])
        libraries = next(directory.glob("usr/lib/*/librdkafka.so.1")).parent
        command = ["env", f"LD_LIBRARY_PATH={libraries}", directory / "usr/bin/kcat"]
    found = re.search(r"Version (\S+) .*(librdkafka \S+)", run([*command, "-V"]))
    if found[1] != version:
        raise MissingTool(f"expected kcat {version}, found {found[1]}; install it, or change versions.ini")
    return command, f"{version} ({found[2]})"


def later_clock(hours: int) -> dict[str, str]:
    """Returns the environment in which a process sees a later time of day. It unpacks Debian's libfaketime."""
    require("apt-get", "Moving the clock")
    directory = install("faketime", [["apt-get", "download", "libfaketime"], ["sh", "-c", "dpkg -x *.deb ."]])
    return {"LD_PRELOAD": str(next(directory.glob("usr/lib/*/faketime/libfaketimeMT.so.1"))), "FAKETIME": f"+{hours}h",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


@functools.cache
def java() -> list[str]:
    """Returns a java command that has Kafka's tools, Streams and Connect on its class path."""
    return java_with("kafka", [f"kafka.version={KAFKA_VERSION}"])


def flink() -> list[str]:
    """Returns a java command for Flink, whose connector brings its own version of Kafka's client."""
    return java_with("flink", pins("maven", "="))


def spring() -> list[str]:
    """Returns a java command for Spring Kafka, which brings its own version of Kafka's client."""
    return java_with("spring", pins("maven", "="))


def java_with(name: str, properties: list[str]) -> list[str]:
    require("mvn", f"Downloading the jars of {name}")
    pom = SOURCES / name / "pom.xml"
    directory = install(name, [["mvn", "-B", "-q", "-f", pom, "dependency:copy-dependencies",
                                *(f"-D{setting}" for setting in properties), f"-DoutputDirectory={BUILD / name}"]],
                        inputs=pom.read_text())
    return ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{directory}/*"]


@functools.cache
def kafka_home() -> Path:
    """Returns a directory that is laid out like Kafka's distribution, with bin/ and libs/."""
    *command, jars = java()
    home = install("kafka-home", [["mkdir", "bin"], ["ln", "-s", BUILD / "kafka", "libs"]])
    for name, main in KAFKA_SCRIPTS.items():
        class_path = shlex.quote(jars) + '"${CLASSPATH:+:$CLASSPATH}"'
        write_script(home / "bin" / name, f'#!/bin/sh\nexec {shlex.join(command)} {class_path} {main} "$@"\n')
    return home


def write_script(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)
