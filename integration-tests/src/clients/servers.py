"""Starts the Walrus nodes and Kafka brokers that the clients connect to."""

import base64
import contextlib
import hashlib
import hmac
import json
import re
import secrets
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

import install
from shell import TIMEOUT_SECONDS, Command, attempt, background, eventually, free_port, lines, run, scratch

USER = "clients"
ENVIRONMENT = {"WALRUS_WARM_UP": "0", "WALRUS_BUSY_POLL": "0", "JDK_JAVA_OPTIONS": "-Xmx512m"}


@dataclass(frozen=True)
class Cluster:
    bootstrap: str
    password: str = ""
    mechanism: str = "PLAIN"
    user: str = USER


@dataclass(frozen=True)
class Layout:
    """The cluster that a test needs, in terms that Walrus and Kafka share. Broker N listens on ports[N - 1]."""

    ports: Sequence[int]
    advertised: Sequence[str] = ()
    partitions: int = 1
    auto_create: bool = True
    racks: bool = False
    rebalance_delay_millis: int = 0
    # Small segments make a test cross rollovers, and with them changes of leader. Kafka ignores this.
    segment_entries: int | None = None
    # Kafka needs three controllers to survive the crash of any broker. Walrus ignores this.
    controllers: int = 1
    # A further port, on which these users log in with their passwords.
    sasl_port: int | None = None
    users: Mapping[str, str] = field(default_factory=dict)
    # Whether that port serves the same topics, which needs a single broker. Otherwise, Walrus gives it a cluster of
    # its own, so that the other tests cover nodes without any rules.
    shares_topics: bool = False

    @property
    def bootstrap(self) -> str:
        return ",".join(self.advertised or [f"127.0.0.1:{port}" for port in self.ports])

    def address(self, broker: int) -> str:
        return self.bootstrap.split(",")[broker - 1]


class Server:
    """A server process that can be stopped and started again. Each start has a log of its own."""

    def __init__(self, name: str, command: Command, ready: str, environment: Mapping[str, object] | None = None):
        self.name = name
        self.command = command
        self.ready = ready
        self.environment = {key: str(value) for key, value in (environment or {}).items()}
        self.running = contextlib.ExitStack()
        self.starts: list[tuple[subprocess.Popen[bytes], Path]] = []

    def is_running(self) -> bool:
        return bool(self.starts) and self.starts[-1][0].poll() is None

    def launch(self) -> None:
        if not self.is_running():
            log_name = f"{self.name}-{len(self.starts) + 1}" if self.starts else self.name
            self.starts.append(self.running.enter_context(background(self.command, log_name, self.environment)))

    def await_ready(self) -> None:
        process, log = self.starts[-1]
        eventually(lambda: self.ready in log.read_text() or process.poll() is not None, True, timeout=240)
        assert process.poll() is None, f"{self.name} did not start:\n{log.read_text()[-4000:]}"

    def stop(self) -> None:
        process, _ = self.starts[-1]
        process.terminate()
        process.wait(120)

    def kill(self) -> None:
        assert self.is_running(), f"{self.name} ended before it was killed:\n{self.output()[-2000:]}"
        process, _ = self.starts[-1]
        process.kill()
        process.wait()

    def crash_and_restart(self) -> None:
        self.kill()
        self.launch()
        self.await_ready()

    def output(self) -> str:
        return "".join(log.read_text() for _, log in self.starts)


def start_all(group: Sequence[Server], servers: contextlib.ExitStack) -> None:
    for server in group:
        servers.enter_context(server.running)
        server.launch()
    for server in group:
        server.await_ready()


class Product(Protocol):
    def start(self, name: str, layout: Layout, servers: contextlib.ExitStack) -> list[Server]:
        """Starts an empty cluster that stops with the ExitStack, and returns its brokers in the order of their ids."""

    def await_settled(self, brokers: Sequence[Server]) -> None:
        """Waits until a cluster of three can lose any one of its brokers."""


class Walrus:
    def __init__(self, command: Command):
        self.command = command

    def start(self, name: str, layout: Layout, servers: contextlib.ExitStack) -> list[Server]:
        data = scratch(name)
        environment: dict[str, object] = {"WALRUS_KAFKA_PARTITIONS": layout.partitions,
                                          "WALRUS_KAFKA_AUTO_CREATE": str(layout.auto_create).lower(),
                                          "WALRUS_KAFKA_REBALANCE_DELAY_MILLIS": layout.rebalance_delay_millis}
        if layout.segment_entries:
            environment |= {"WALRUS_MAX_SEGMENT_ENTRIES": layout.segment_entries, "WALRUS_MONITOR_CHECK_MS": 200}

        def node(label: str, port: int, raft_port: int, *flags: object, **more: object) -> Server:
            command = [*self.command, "node", "--data-dir", data / label, "--client-port", free_port(),
                       "--raft-port", raft_port, "--kafka-port", port, *flags]
            return Server(f"{name}/{label}", command, "stop it with", ENVIRONMENT | environment | more)

        first_raft_port = free_port()
        nodes = [node(f"node{n}", port, first_raft_port if n == 1 else free_port(), "--node-id", n,
                      "--kafka-advertise", layout.address(n), *(["--zone", n] if layout.racks else []),
                      *(["--join", f"127.0.0.1:{first_raft_port}"] if n > 1 else []))
                 for n, port in enumerate(layout.ports, 1)]
        others = nodes[1:]
        if layout.sasl_port:
            tokens = data / "tokens.json"
            tokens.write_text(json.dumps(tokens_file(layout.users)))
            secured = {"WALRUS_CLUSTER_SECRET": secrets.token_hex(32)}
            if layout.shares_topics:
                nodes[0].command = [*nodes[0].command, "--tokens", tokens, "--logins", "anonymous,token",
                                    "--listener", f"sasl kafka-port={layout.sasl_port}"]
                nodes[0].environment |= secured
            else:
                others.append(node("secured", layout.sasl_port, free_port(), "--tokens", tokens, **secured))
        start_all(nodes[:1], servers)
        start_all(others, servers)
        if layout.shares_topics:
            token = data / "admin.token"
            token.write_text(next(iter(layout.users.values())))
            run([*self.cli(nodes[0]), "acl", "add", "--user", "ANONYMOUS", "--operation", "all", "--cluster",
                 "--topic", "*", "--group", "*", "--transactional-id", "*", "--token-file", token, "--yes"])
        return nodes

    def cli(self, node: Server) -> Command:
        return [*self.command, "--addr", f"127.0.0.1:{node.command[node.command.index('--client-port') + 1]}"]

    def await_settled(self, brokers: Sequence[Server]) -> None:
        # Until both followers vote, a crash would stop the cluster instead of causing a failover.
        command = [*self.cli(brokers[0]), "cluster", "nodes"]

        def state() -> str:
            listed = attempt(command)
            return "2 voters" if len(re.findall(r"\bvoter\b", listed.stdout)) == 2 else listed.stdout + listed.stderr

        eventually(state, "2 voters", TIMEOUT_SECONDS)


def tokens_file(users: Mapping[str, str]) -> dict[str, object]:
    """Gives each user all rights, with a password that is both a token and a SCRAM password."""
    hashes = {user: hashlib.sha256(password.encode()).hexdigest() for user, password in users.items()}
    return {"tokens": [{"name": user, "sha256": hashes[user], "read": ["*"], "write": ["*"], "admin": ["*"]}
                       for user in users],
            "scram": {user: {"token": hashes[user], "SCRAM-SHA-256": scram_verifier("sha256", password),
                             "SCRAM-SHA-512": scram_verifier("sha512", password)} for user, password in users.items()}}


def scram_verifier(digest: str, password: str) -> str:
    """Returns ITERATIONS:SALT$STORED_KEY:SERVER_KEY, with the keys of RFC 5802."""
    salt = secrets.token_bytes(16)
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), salt, 4096)
    stored_key = hashlib.new(digest, hmac.digest(salted, b"Client Key", digest)).digest()
    server_key = hmac.digest(salted, b"Server Key", digest)
    return "4096:{}${}:{}".format(*(base64.b64encode(part).decode() for part in (salt, stored_key, server_key)))


class Kafka:
    """Apache Kafka, whose behaviour is the reference. The first brokers are also controllers."""

    def __init__(self, overrides: Mapping[str, object] | None = None) -> None:
        self.overrides = dict(overrides or {})
        self.java = [*install.java(), "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info"]

    def start(self, name: str, layout: Layout, servers: contextlib.ExitStack) -> list[Server]:
        data = scratch(name)
        controllers = {n: f"127.0.0.1:{free_port()}" for n in range(1, layout.controllers + 1)}
        cluster_id = secrets.token_hex(11)
        credentials = [f"--add-scram=SCRAM-SHA-{bits}=[name={user},password={password}]"
                       for user, password in layout.users.items() for bits in (256, 512)]
        brokers = []
        for n in range(1, len(layout.ports) + 1):
            config = data / f"broker{n}.properties"
            settings = self.settings(n, layout, controllers) | self.overrides | {"log.dirs": data / f"broker{n}"}
            config.write_text(lines(f"{key}={value}" for key, value in settings.items()))
            run([*self.java, "kafka.tools.StorageTool", "format", "-t", cluster_id, "-c", config, *credentials])
            brokers.append(Server(f"{name}/broker{n}", [*self.java, "kafka.Kafka", config], "Kafka Server started"))
        start_all(brokers, servers)
        return brokers

    def await_settled(self, brokers: Sequence[Server]) -> None:
        """The voters are fixed, so there is nothing to wait for."""

    @staticmethod
    def settings(n: int, layout: Layout, controllers: Mapping[int, str]) -> dict[str, object]:
        replicas = min(3, len(layout.ports))
        sasl = f",SASL_PLAINTEXT://127.0.0.1:{layout.sasl_port}" if layout.sasl_port and n == 1 else ""
        passwords = " ".join(f'user_{user}="{password}"' for user, password in layout.users.items())
        login = "listener.name.sasl_plaintext.{}.sasl.jaas.config".format
        return {
            "node.id": n,
            "process.roles": "broker,controller" if n in controllers else "broker",
            "controller.quorum.voters": ",".join(f"{voter}@{address}" for voter, address in controllers.items()),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{layout.ports[n - 1]}{sasl}"
                         + (f",CONTROLLER://{controllers[n]}" if n in controllers else ""),
            "advertised.listeners": f"PLAINTEXT://{layout.address(n)}{sasl}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            login("plain"): f"org.apache.kafka.common.security.plain.PlainLoginModule required {passwords};",
            login("scram-sha-256"): "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            login("scram-sha-512"): "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            # Until they have elected a leader, controllers answer only super users.
            "super.users": "User:ANONYMOUS" if len(controllers) > 1 else "",
            "allow.everyone.if.no.acl.found": "true",
            "group.initial.rebalance.delay.ms": layout.rebalance_delay_millis,
            "num.partitions": layout.partitions,
            "auto.create.topics.enable": str(layout.auto_create).lower(),
            "default.replication.factor": replicas,
            "offsets.topic.replication.factor": replicas,
            "offsets.topic.num.partitions": 3,
            "transaction.state.log.replication.factor": replicas,
            "transaction.state.log.min.isr": 1,
            "transaction.state.log.num.partitions": 3,
            "transaction.max.timeout.ms": 3_600_000,
            "share.coordinator.state.topic.replication.factor": replicas,
            "share.coordinator.state.topic.min.isr": 1,
        } | ({"broker.rack": n} if layout.racks else {})


def start_for_clients(product: Product, servers: contextlib.ExitStack) -> tuple[Cluster, Cluster]:
    """Returns a cluster of three nodes with tiny segments, and a single node that requires SASL."""
    token = secrets.token_hex(32)
    layout = Layout([free_port() for _ in range(3)], segment_entries=100, sasl_port=free_port(), users={USER: token})
    product.start("shared", layout, servers)
    return Cluster(layout.bootstrap), Cluster(f"127.0.0.1:{layout.sasl_port}", token)
