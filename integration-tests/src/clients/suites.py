"""The test suites of four Kafka clients: the cluster that each needs, its tests, and how to run one of them."""

import abc
import contextlib
import enum
import http.server
import json
import os
import re
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import install
from servers import Layout, Server, start_all
from shell import Command, expect, http_status, lines, run, scratch


class Status(enum.Enum):
    PASSED = enum.auto()
    FAILED = enum.auto()
    SKIPPED = enum.auto()


# The statuses of a test and its subtests, whose names are TEST/SUBTEST.
Statuses = dict[str, Status]


def within(name: str, parent: str) -> bool:
    return name == parent or name.startswith(parent + "/")


class Suite(abc.ABC):
    """Creating a suite installs it. Each test has a process of its own, so a hang or crash costs only that test."""

    layout: Layout
    concurrent_tests = 1
    # These tests run one by one, after the others.
    exclusive_tests: Sequence[str] = ()
    timeout_seconds = 300

    def __init__(self) -> None:
        self.processes: list[subprocess.Popen[bytes]] = []

    @abc.abstractmethod
    def tests(self) -> list[str]: ...

    def prepare(self, name: str, brokers: Sequence[Server], servers: contextlib.ExitStack) -> None:
        """Starts what the tests need besides the brokers."""

    @abc.abstractmethod
    def run(self, test: str, log: Path) -> Statuses: ...

    def execute(self, command: Command, directory: Path, environment: Mapping[str, object], log: Path) -> bool:
        """Runs a test's process with only the given environment, and returns whether it succeeded in time."""
        with log.open("w") as output:
            process = subprocess.Popen([str(word) for word in command], cwd=directory, start_new_session=True,
                                       env={key: str(value) for key, value in environment.items()},
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
            self.processes.append(process)
            try:
                return process.wait(self.timeout_seconds) == 0
            except subprocess.TimeoutExpired:
                output.write(f"\nThe test did not end within {self.timeout_seconds} s.\n")
                return False
            finally:
                self.processes.remove(process)
                kill_group(process)
                process.wait()

    def abort(self) -> None:
        """Ends the running tests, which an interrupt from the terminal does not reach."""
        for process in list(self.processes):
            kill_group(process)


def kill_group(process: subprocess.Popen[bytes]) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


class GoSuite(Suite):
    STATUSES = {"PASS": Status.PASSED, "FAIL": Status.FAILED, "SKIP": Status.SKIPPED}

    def __init__(self, name: str, module: str, package: str = "", *flags: str):
        super().__init__()
        self.program, self.sources = install.go_tests(name, module, module + package, *flags)
        # There is no PATH, so a test cannot call Docker.
        self.environment: dict[str, object] = {}

    def tests(self) -> list[str]:
        return run([self.program, "-test.list", "^Test"], cwd=self.sources).split()

    def run(self, test: str, log: Path) -> Statuses:
        # Go's own timeout comes first, because it prints the stack of every goroutine.
        command = [self.program, "-test.v", "-test.parallel", 4, "-test.timeout", f"{self.timeout_seconds - 10}s",
                   "-test.run", "/".join(f"^{name}(#[0-9]+)?$" for name in test.split("/"))]
        succeeded = self.execute(command, self.sources, self.environment, log)
        output = log.read_text(errors="replace")
        # A subtest that started and reported nothing was interrupted.
        statuses = dict.fromkeys([test, *re.findall(r"^=== RUN +(\S+)$", output, re.MULTILINE)], Status.FAILED)
        for word, name in re.findall(r"--- (PASS|FAIL|SKIP): (\S+) \(", output):
            statuses[name] = self.STATUSES[word]
        if not succeeded:
            statuses[test] = Status.FAILED
        # A failed subtest fails its parents too, which is not a further failure.
        failed = [name for name, status in statuses.items() if status is Status.FAILED]
        return {name: status for name, status in statuses.items()
                if within(name, test) and not any(other.startswith(name + "/") for other in failed)}


class KafkaGo(GoSuite):
    layout = Layout([9092], advertised=["localhost:9092"], rebalance_delay_millis=3000, sasl_port=9093, users={
        "adminplain": "admin-secret", "adminscram256": "admin-secret-256", "adminscram512": "admin-secret-512"},
        shares_topics=True)
    timeout_seconds = 160

    def __init__(self, name: str, package: str, kafka_version: str):
        super().__init__(name, "github.com/segmentio/kafka-go", package)
        self.environment = {"KAFKA_VERSION": kafka_version, "KAFKA_SKIP_NETTEST": 1}

    def tests(self) -> list[str]:
        """Some subtests of TestReaderConsumerGroup panic, which would end the others, so each runs alone."""
        split = "TestReaderConsumerGroup"
        tests = super().tests()
        if split in tests:
            body = (self.sources / "reader_test.go").read_text().split(f"func {split}(")[1].split("\n}\n")[0]
            tests.remove(split)
            tests += [f"{split}/{name.replace(' ', '_')}" for name in re.findall(r'scenario: +"(.+)"', body)]
        return list(dict.fromkeys(tests))


class FranzGo(GoSuite):
    layout = Layout([9092, 9093, 9094], segment_entries=1000, sasl_port=9095, users={"franz": "franz-secret"})
    concurrent_tests = 2

    def __init__(self) -> None:
        super().__init__("franz-go", "github.com/twmb/franz-go", "/pkg/kgo")
        self.environment = {"KGO_SEEDS": self.layout.bootstrap, "KGO_TEST_RF": 3, "KGO_TEST_RECORDS": 20_000,
                            "KGO_LOG_LEVEL": "none", "KGO_TEST_SCRAM": "franz:franz-secret",
                            "KGO_TEST_SCRAM_SEEDS": f"127.0.0.1:{self.layout.sasl_port}"}


class Sarama(GoSuite):
    """The functional tests, which reach five brokers through toxiproxy, and stop some with `docker compose`."""

    layout = Layout(range(9091, 9096), advertised=[f"127.0.0.1:{port}" for port in range(29091, 29096)],
                    partitions=2, auto_create=False, racks=True)
    TOXIPROXY = "http://127.0.0.1:8474"

    def __init__(self) -> None:
        super().__init__("sarama", "github.com/IBM/sarama", "", "-tags", "functional")
        self.toxiproxy = install.toxiproxy()
        self.environment = {"TOXIPROXY_ADDR": self.TOXIPROXY, "KAFKA_VERSION": install.KAFKA_VERSION}

    def tests(self) -> list[str]:
        # The program cannot list its tests without a cluster.
        sources = [source.read_text() for source in sorted(self.sources.glob("*_test.go"))]
        return [test for source in sources if source.startswith("//go:build functional")
                for test in re.findall(r"^func (Test\w+)\(\w+ \*testing\.T\)", source, re.MULTILINE)]

    def prepare(self, name: str, brokers: Sequence[Server], servers: contextlib.ExitStack) -> None:
        start_all([Server(f"{name}/toxiproxy", [self.toxiproxy, "-host", "127.0.0.1"], "Starting Toxiproxy")], servers)
        for n, port in enumerate(self.layout.ports, 1):
            proxy = {"name": f"kafka{n}", "listen": self.layout.address(n), "upstream": f"127.0.0.1:{port}"}
            expect(http_status("POST", f"{self.TOXIPROXY}/proxies", json.dumps(proxy).encode()), 201)
        self.environment["PATH"] = compose_stand_in(scratch(f"{name}/bin"), brokers, servers)


def compose_stand_in(directory: Path, brokers: Sequence[Server], servers: contextlib.ExitStack) -> Path:
    """Writes a `docker` script whose `compose start|stop|logs kafka-N` acts on broker N, and returns its directory."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            _, verb, service = self.path.split("/")
            broker = brokers[int(service.removeprefix("kafka-")) - 1]
            if verb == "start":
                broker.launch()
                broker.await_ready()
            elif verb == "stop":
                broker.stop()
            self.send_response(200 if verb in ("start", "stop", "logs") else 400)
            self.end_headers()
            self.wfile.write(broker.output().encode() if verb == "logs" else b"")

        def log_message(self, format: str, *args: object) -> None:
            pass

    server = servers.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    servers.callback(server.shutdown)
    install.write_script(directory / "docker", lines([
        f"#!{sys.executable}", "import sys, urllib.request",
        f"url = f'http://127.0.0.1:{server.server_port}/{{sys.argv[2]}}/{{sys.argv[-1]}}'",
        "sys.stdout.buffer.write(urllib.request.urlopen(url).read())"]))
    return directory


class Librdkafka(Suite):
    """The tests that use a broker. A test is named by its number, and a subtest by its function."""

    concurrent_tests = 5
    timeout_seconds = 600
    # These saturate the brokers, measure time, or subscribe to the topics of other tests.
    exclusive_tests = ("0005", "0011", "0033", "0038", "0045", "0077", "0127")
    share_groups = False
    # A failed subtest ends its test, so the subtests of these run one by one.
    SPLIT = ("0081", "0103", "0113", "0137")
    # Some tests of librdkafka's own mock broker lack the flag, and one of them asserts timings.
    WITHOUT_BROKER = r"TEST_F_(LOCAL|MANUAL)|^\d+_\w+_mock,"

    def __init__(self, protocol: str = "classic", scenario: str = "default", segment_entries: int | None = None):
        super().__init__()
        self.layout = Layout([9092, 9093, 9094], partitions=4, auto_create=scenario != "noautocreate",
                             segment_entries=segment_entries, rebalance_delay_millis=3000)
        self.scenario = scenario
        self.directory = install.librdkafka_tests()
        self.environment: dict[str, object] = {
            "PATH": os.environ["PATH"], "LD_LIBRARY_PATH": "../src:../src-cpp", "KAFKA_PATH": install.kafka_home(),
            "BROKERS": self.layout.bootstrap, "TEST_KAFKA_VERSION": install.KAFKA_VERSION,
            "TEST_CONSUMER_GROUP_PROTOCOL": protocol,
            # This allows more time, and turns off the assertions on latency.
            "CI": "true"}
        table = (self.directory / "test.c").read_text().split("struct test tests[] = {")[1].split("{NULL}};")[0]
        self.names = [row.split(",")[0] for row in table.split("_TEST(")[1:] if self.applies(row)]

    def applies(self, row: str) -> bool:
        scenarios = re.search(r'\.scenario = "(.+?)"', row)
        return (self.scenario in (scenarios[1] if scenarios else "default")
                and ("share_consumer" in row) == self.share_groups and not re.search(self.WITHOUT_BROKER, row))

    def tests(self) -> list[str]:
        numbers = dict.fromkeys(name[:4] for name in self.names)
        return [test for number in numbers for test in (self.subtests(number) if number in self.SPLIT else [number])]

    def subtests(self, number: str) -> list[str]:
        source = next(path for path in self.directory.glob(f"{number}-*") if path.suffix in (".c", ".cpp")).read_text()
        functions = dict(re.findall(r"^(?:static\s+)?(?:void|int)\s+(\w+)\((.*?)^}", source, re.MULTILINE | re.DOTALL))
        local = "".join(body for name, body in functions.items() if re.fullmatch("main_.*_local", name))
        return [f"{number}/{name}" for name, body in functions.items()
                if "SUB_TEST" in body and f" {name}(" not in local]

    def prepare(self, name: str, brokers: Sequence[Server], servers: contextlib.ExitStack) -> None:
        config = scratch(f"{name}/config") / "test.conf"
        config.write_text(lines([f"metadata.broker.list={self.layout.bootstrap}"]))
        self.environment["RDKAFKA_TEST_CONF"] = config

    def run(self, test: str, log: Path) -> Statuses:
        number, _, subtest = test.partition("/")
        selection = {"TESTS": number} | ({"SUBTESTS": f"{subtest}:"} if subtest else {})
        succeeded = self.execute(["./test-runner", "-p1", "-L", "-s", self.scenario], self.directory,
                                 self.environment | selection, log)
        output = re.sub(r"\x1b\[\d*m", "", log.read_text(errors="replace"))
        # The exit code ignores tests that librdkafka marks as known issues, and one number may cover several tests.
        ended = dict(re.findall(r"= Test (\w+) (PASSED|SKIPPED) =", output))
        ended |= re.findall(r"^\| (\w+) +\| +(SKIPPED) \|", output, re.MULTILINE)
        complaints = re.findall(r'### Test "(\w+)', output)
        results = {name: Status.FAILED if name in complaints else Status[ended.get(name, "FAILED")]
                   for name in self.names if name.startswith(number)}
        states = set(results.values())
        if Status.FAILED in states and len(results) > 1:
            return {name.replace("_", "/", 1): status for name, status in results.items()}
        started = re.findall(r"\] \[ (\w+):\d+", output)
        skipped = re.findall(r"\] \[ (\w+):\d+.*: SKIP: ", output)
        passed = re.findall(r"\] \[ (\w+):\d+.*: PASS \(", output)
        if not succeeded or Status.FAILED in states:
            return {test: Status.FAILED}
        if states == {Status.SKIPPED} or (subtest and not passed and (skipped or not started)):
            return {test: Status.SKIPPED}
        return {test: Status.PASSED} | {f"{test}/{name}": Status.SKIPPED for name in skipped}


class LibrdkafkaShareGroups(Librdkafka):
    """The tests of the share consumer. Most of them mainly wait, so many run at once."""

    concurrent_tests = 16
    share_groups = True
    SPLIT = ("0170", "0171", "0172", "0173", "0174", "0177", "0184")

    def __init__(self) -> None:
        super().__init__()
        # 0174 saturates the brokers, and the others depend on the poll in which their records arrive.
        self.exclusive_tests = [*self.subtests("0174"), "0170/do_test_two_groups_earliest_vs_latest", "0180"]


# A name without the part after the slash selects all passes of a suite.
SUITES: dict[str, Callable[[], Suite]] = {
    # The main package has no cases for Kafka 4, and its SASL package needs that version to use two SCRAM users.
    "kafka-go/main": lambda: KafkaGo("kafka-go", "", "3.7.0"),
    "kafka-go/sasl": lambda: KafkaGo("kafka-go-sasl", "/sasl", install.KAFKA_VERSION),
    "franz-go": FranzGo,
    "sarama": Sarama,
    "librdkafka/classic": Librdkafka,
    "librdkafka/consumer": lambda: Librdkafka(protocol="consumer", segment_entries=200),
    "librdkafka/no-auto-create": lambda: Librdkafka(scenario="noautocreate"),
    "librdkafka/share-groups": LibrdkafkaShareGroups,
}
