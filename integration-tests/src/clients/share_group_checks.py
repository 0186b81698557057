"""Checks that share consumers lose no record, and get no confirmed record again, while they and the nodes are killed.

A worker runs the command `share TOPIC GROUP ACTION` until it is killed. With the action "accept", it accepts every
record. With "hold", it stops at its first records and acknowledges nothing. It prints these lines, with the time in
microseconds since 1970:

    received TIME PARTITION OFFSET VALUE     when it gets a record
    confirmed TIME PARTITION OFFSET VALUE    when the broker has confirmed that it accepted the record
"""

import collections
import contextlib
import re
from collections.abc import Sequence
from typing import NamedTuple

import install
from driver_checks import ConfluentKafka, FranzGo
from exactly_once_checks import KEYS, Pipeline
from servers import Cluster, Product, Server
from shell import BUILD, SOURCES, TIMEOUT_SECONDS, Command, eventually
from tool_checks import KafkaTools

GROUP = "workers"
# A record that a dead node has delivered stays locked this long. Each kill may cost a record one delivery.
CONFIGS = ["share.auto.offset.reset=earliest", "share.isolation.level=read_committed",
           "share.record.lock.duration.ms=15000", "share.delivery.count.limit=10"]


class Event(NamedTuple):
    micros: int
    value: str


def events(kind: str, workers: Sequence[Server]) -> list[Event]:
    output = "\n".join(worker.output() for worker in workers)
    return [Event(int(micros), value)
            for micros, value in re.findall(rf"^{kind} (\d+) \d+ \d+ (.+)\n", output, re.MULTILINE)]


class WorkQueue(Pipeline):
    """A transactional producer writes the sequences of exactly_once_checks.py, and two workers share them."""

    def __init__(self, product: Product, name: str, running: contextlib.ExitStack, driver: Command):
        super().__init__(product, name, running)
        self.command = [*driver, "share", "output", GROUP]
        self.tools = KafkaTools()
        self.tools.configure_group(Cluster(self.bootstrap), GROUP, "--alter", "--add-config", ",".join(CONFIGS))
        self.workers: list[Server] = []

    def kill_a_holder(self) -> None:
        """Kills a worker that certainly has unacknowledged records."""
        holder = self.launch("holder", [*self.command, "hold"])
        eventually(lambda: bool(events("received", [holder])), True, TIMEOUT_SECONDS)
        holder.kill()
        self.programs.remove(holder)
        self.kills["the program"] += 1

    def start_workers(self) -> None:
        self.workers = [self.launch(f"worker{n}", [*self.command, "accept"]) for n in (1, 2)]

    def progress(self) -> collections.Counter[str]:
        return collections.Counter(event.value.split(":")[0] for event in events("confirmed", self.workers))

    def verify_deliveries(self, length: int) -> str:
        def values() -> set[str]:
            return {event.value for event in events("received", self.workers)}

        def lags() -> list[str]:
            return [lag for _, lag in self.tools.share_offsets(Cluster(self.bootstrap), GROUP)]

        logs = BUILD / "logs" / self.name
        committed = {f"{key}:{n}" for key in range(KEYS) for n in range(length)}
        eventually(lambda: f"{len(committed - values())} records missing", "0 records missing", TIMEOUT_SECONDS)
        eventually(lags, ["0"] * 3, TIMEOUT_SECONDS)
        assert not (others := values() - committed), f"got uncommitted records, such as {min(others)}; see {logs}"

        received = events("received", self.workers)
        confirmed = {value: micros for micros, value in sorted(events("confirmed", self.workers), reverse=True)}
        for micros, value in received:
            assert micros <= confirmed.get(value, micros), (
                f"{value} was redelivered {(micros - confirmed[value]) // 1000} ms after its confirmation; see {logs}")
        return (f"{len(committed)} records, {len(received) - len(committed)} processed again; "
                f"{self.kills['nodes']} kills of nodes, {self.kills['the program']} kills of workers")


def work_with_crashes(product: Product, name: str, driver: Command) -> str:
    with contextlib.ExitStack() as running:
        queue = WorkQueue(product, name, running, driver)
        writer = queue.start_writer("output")
        queue.kill_a_holder()
        queue.start_workers()
        queue.kill_in_turn(queue.workers[0])
        return queue.verify_deliveries(queue.stop_writer(writer))


class ShareConsumers:
    """Each check installs only what it needs, and starts a cluster of its own."""

    version = "with crashes"

    def checks(self):
        return [self.confluent_kafka, self.franz_go, self.java, self.spring_kafka]

    def confluent_kafka(self, product, name):
        return work_with_crashes(product, name, ConfluentKafka().command)

    def franz_go(self, product, name):
        return work_with_crashes(product, name, FranzGo().command)

    def java(self, product, name):
        return work_with_crashes(product, name, [*install.java(), SOURCES / "kafka/ShareWorker.java"])

    def spring_kafka(self, product, name):
        return work_with_crashes(product, name, [*install.spring(), SOURCES / "spring/ShareWorker.java"])
