"""Follows the manual's guide to moving from Kafka, with the configuration and the commands on its page."""

import contextlib
import json
import os
import re
import textwrap
from collections.abc import Callable

import install
from driver_checks import ConfluentKafka, by_partition, sample
from servers import Cluster, Kafka, Layout
from shell import ROOT, background, eventually, expect, free_port, run, scratch

GUIDE = ROOT / "node/docs/kafka/moving-from-kafka.md"
WAIT_SECONDS = 240
ABORTED_TRANSACTION = """
import sys, confluent_kafka
producer = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "aborted"})
producer.init_transactions()
producer.begin_transaction()
producer.produce(sys.argv[2], "aborted", partition=1)
producer.flush()
producer.abort_transaction()
"""


class MirrorMaker(ConfluentKafka):
    """The applications that move are played by the driver of confluent-kafka."""

    def __init__(self) -> None:
        super().__init__()
        self.version = install.KAFKA_VERSION
        self.environment = {"PATH": f"{install.kafka_home() / 'bin'}{os.pathsep}{os.environ['PATH']}"}

    def checks(self) -> list[Callable[[Cluster, str], None]]:
        return [self.migration]

    def migration(self, walrus: Cluster, topic: str) -> None:
        layout = Layout([free_port()])
        kafka = Cluster(layout.bootstrap)
        page = GUIDE.read_text().replace("kafka1:9092", kafka.bootstrap).replace("walrus1:9092", walrus.bootstrap)
        blocks = re.findall(r"```\w+\n(.*?) *```", page.replace("--topic orders", f"--topic {topic}"), re.DOTALL)
        config, start, kafka_groups, compare, walrus_groups, clean_up = map(textwrap.dedent, blocks)
        directory = scratch(topic)
        (directory / "mm2.properties").write_text(config)
        readers, laggards = f"{topic}-readers", f"{topic}-laggards"

        def shell(script: str) -> str:
            return str(run(["sh", "-e", "-c", script], cwd=directory, env=self.environment, timeout=WAIT_SECONDS))

        def lags(script: str, group: str) -> list[str]:
            rows = [line.split() for line in shell(script).splitlines()]
            return [row[5] for row in rows if row[:2] == [group, topic] and int(row[2]) < 3]

        def topics(cluster: Cluster) -> list[str]:
            return list(json.loads(self.call(cluster, "list"))["topics"] or [])

        with contextlib.ExitStack() as servers:
            Kafka().start("kafka", layout, servers)
            self.call(kafka, "create", topic)
            self.produce(kafka, topic, sample(0, 900))
            self.expect_next(kafka, topic, sample(0, 900))
            # Offsets differ in Walrus, because partition 0 loses its first records and partition 1 has a gap.
            self.call(kafka, "change", topic)
            run([self.command[0], "-c", ABORTED_TRANSACTION, kafka.bootstrap, topic])
            self.read(kafka, topic, laggards, 750)

            with background(["sh", "-c", f'cd "$0" && exec {start}', directory], "mirror-maker",
                            self.environment) as (mirror_maker, _):
                eventually(lambda: topic in topics(walrus), True, WAIT_SECONDS)
                shell(f"kafka-configs.sh --bootstrap-server {kafka.bootstrap} --alter --topic {topic} "
                      "--add-config retention.bytes=1000000000")
                self.produce(kafka, topic, sample(900, 1500))
                expect(self.read(kafka, topic, readers, 600), contents(sample(900, 1500)))
                expect(lags(kafka_groups, readers), ["0"] * 3)
                eventually(lambda: lags(walrus_groups, readers), ["0"] * 3, WAIT_SECONDS)
                kafka_topic, kafka_sum, walrus_topic, walrus_sum = shell(compare).splitlines()
                for description in (kafka_topic, walrus_topic):
                    for setting in ("PartitionCount: 5", "retention.ms=86400000", "retention.bytes=1000000000"):
                        assert setting in description, f"expected {setting} in {description}"
                assert not kafka_sum.endswith(" 0"), "the guide's command read no records"
                expect(walrus_sum, kafka_sum)
                # A group that lags by 200 records in each partition may repeat some, but must skip none.
                expect([int(lag) >= 200 for lag in lags(walrus_groups, laggards)], [True] * 3)
                mirror_maker.terminate()
                mirror_maker.wait(WAIT_SECONDS)
            expect([name for name in topics(kafka) if not name.startswith("__")], [topic])

        copied = contents([record for record in sample(0, 1500) if record["partition"] or record["offset"] >= 150])
        expect(self.read(walrus, topic, f"{topic}-new", len(copied)), copied)
        self.produce(walrus, topic, sample(1500, 1800))
        expect(self.read(walrus, topic, readers, 300), contents(sample(1500, 1800)))
        shell(clean_up)
        expect([name for name in topics(walrus) if name.endswith(".internal")], [])

    def read(self, cluster: Cluster, topic: str, group: str, count: int) -> list[dict[str, object]]:
        output = self.call(cluster, "consume", topic, group, count, "classic")
        return contents([json.loads(line) for line in output.splitlines()])


def contents(records: list[dict[str, object]]) -> list[dict[str, object]]:
    """Returns the records of each partition in order, without their offsets."""
    return [{key: value for key, value in record.items() if key != "offset"} for record in by_partition(records)]
