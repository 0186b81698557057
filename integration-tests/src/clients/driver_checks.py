"""Checks for client libraries. Each library has a small program in drivers/ with these commands:

    create TOPIC                   creates a topic with three partitions
    produce TOPIC CODEC            sends the records on standard input with an idempotent producer
    consume TOPIC GROUP COUNT P    prints COUNT records and commits; P is "consumer" for KIP-848, "classic",
                                   or "read_committed" for the classic protocol with that isolation level
    change TOPIC                   grows the topic to five partitions, sets retention.ms to 86400000,
                                   and deletes the first 150 records of partition 0
    describe TOPIC GROUP           prints what the admin API reports about both
    list                           prints the names of all topics and groups
    delete TOPIC GROUP             deletes both, or only the topic if the library cannot delete groups
    transaction TOPIC END          stores the records on standard input in a transaction; END is "commit" or "abort"
    share TOPIC GROUP ACTION       runs the worker of share_group_checks.py, if the library has a share consumer

Records are JSON lines. BOOTSTRAP, SASL_MECHANISM, SASL_USER and SASL_PASSWORD are in the environment.
"""

import itertools
import json
import re
import time
from dataclasses import replace

import install
from install import VERSIONS
from servers import USER, Cluster
from shell import eventually, expect, lines, refusal, run

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
SCRAM = ["SCRAM-SHA-256", "SCRAM-SHA-512"]
PARTITIONS = 3
AN_HOUR_AGO = (int(time.time()) - 3600) * 1000
AUTHENTICATION_ERROR = re.compile("authentication", re.IGNORECASE)


def sample(start, end):
    """Returns records as a consumer must see them, including null keys, null values and empty values."""
    return [{
        "partition": n % PARTITIONS,
        "offset": n // PARTITIONS,
        "key": None if n % 10 == 3 else f"key-{n}",
        "value": {0: None, 5: ""}.get(n % 10, f"välue {n} " * 10),
        "headers": [["trace", str(n)], ["tag", "b"], ["tag", "a"]] if n % 2 else [],
        "timestamp": AN_HOUR_AGO + n,
    } for n in range(start, end)]


def by_partition(records):
    """Sorts by partition alone, so the order within each partition is still checked."""
    return sorted(records, key=lambda record: record["partition"])


class Library:
    codecs = CODECS
    has_consumer_protocol = False
    deletes_groups = True

    def __init__(self, command, version):
        self.command = command
        self.version = version

    def checks(self):
        kip_848 = [self.consumer_protocol] if self.has_consumer_protocol else []
        return [self.records, self.large_batches, self.groups, *kip_848, self.admin, self.sasl, self.transactions]

    def records(self, cluster, topic):
        self.call(cluster, "create", topic)
        for index, codec in enumerate(self.codecs):
            self.produce(cluster, topic, sample(index * 600, (index + 1) * 600), codec)
        self.expect_next(cluster, topic, sample(0, len(self.codecs) * 600))
        return ", ".join(self.codecs)

    def large_batches(self, cluster, topic):
        """Clients put thousands of tiny records into one batch, which must get consecutive offsets."""
        records = [{"partition": 0, "offset": n, "key": None, "value": str(n), "headers": [], "timestamp": AN_HOUR_AGO}
                   for n in range(20_000)]
        self.call(cluster, "create", topic)
        self.produce(cluster, topic, records)
        self.expect_next(cluster, topic, records)

    def groups(self, cluster, topic, protocol="classic"):
        """A second member of the group resumes exactly where the first one committed."""
        self.call(cluster, "create", topic)
        for records in (sample(0, 450), sample(450, 900)):
            self.produce(cluster, topic, records)
            self.expect_next(cluster, topic, records, protocol)

    def consumer_protocol(self, cluster, topic):
        self.groups(cluster, topic, "consumer")

    def admin(self, cluster, topic):
        group = f"{topic}-readers"

        def listed():
            names = json.loads(self.call(cluster, "list"))
            return topic in (names["topics"] or []), group in (names["groups"] or [])

        self.groups(cluster, topic)
        eventually(listed, (True, True))
        self.call(cluster, "change", topic)
        eventually(lambda: json.loads(self.call(cluster, "describe", topic, group)),
                   {"partitions": 5, "retention": "86400000", "start": 150, "committed": 300, "state": "empty"})
        self.call(cluster, "delete", topic, group)
        eventually(listed, (False, not self.deletes_groups))

    def sasl(self, cluster, topic):
        self.call(cluster, "create", topic)
        self.produce(cluster, topic, sample(0, 30))
        self.expect_next(cluster, topic, sample(0, 30))
        for mechanism in SCRAM:
            expect(topic in json.loads(self.call(replace(cluster, mechanism=mechanism), "list"))["topics"], True)
        stranger = Cluster(cluster.bootstrap, "not-the-token")
        refusal([*self.command, "list"], AUTHENTICATION_ERROR, env=environment(replace(stranger, mechanism=SCRAM[0])))
        return refusal([*self.command, "list"], AUTHENTICATION_ERROR, env=environment(stranger))

    def transactions(self, cluster, topic):
        """Each transaction spans segments. The second consumer resumes in front of aborted records."""
        def without_offsets(records):
            return [record | {"offset": None} for record in by_partition(records)]

        self.call(cluster, "create", topic)
        batches = (sample(start, start + 450) for start in itertools.count(0, 450))
        for ends in (["abort", "commit", "abort", "commit"], ["abort", "commit"]):
            committed = []
            for end, records in zip(ends, batches):
                self.call(cluster, "transaction", topic, end, stdin=lines(map(json.dumps, records)))
                committed += records if end == "commit" else []
            read = self.consume(cluster, topic, len(committed), "read_committed")
            expect(without_offsets(read), without_offsets(committed))
            # Markers take offsets too. A lower offset would mean that the aborted records were never stored.
            assert read[-1]["offset"] > committed[-1]["offset"], f"expected offsets for aborted records: {read[-1]}"

    def produce(self, cluster, topic, records, codec="none"):
        self.call(cluster, "produce", topic, codec, stdin=lines(map(json.dumps, records)))

    def expect_next(self, cluster, topic, records, protocol="classic"):
        expect(self.consume(cluster, topic, len(records), protocol), by_partition(records))

    def consume(self, cluster, topic, count, protocol):
        output = self.call(cluster, "consume", topic, f"{topic}-readers", count, protocol)
        return by_partition(map(json.loads, output.splitlines()))

    def call(self, cluster, *arguments, stdin=""):
        return run([*self.command, *arguments], stdin=stdin, env=environment(cluster))


def environment(cluster):
    return {"BOOTSTRAP": cluster.bootstrap, "SASL_MECHANISM": cluster.mechanism, "SASL_USER": USER,
            "SASL_PASSWORD": cluster.password}


class ConfluentKafka(Library):
    has_consumer_protocol = True

    def __init__(self):
        super().__init__(install.python("confluent.py"), VERSIONS["pip"]["confluent-kafka"])


class KafkaPython(Library):
    def __init__(self):
        super().__init__(install.python("kafka_python.py"), VERSIONS["pip"]["kafka-python"])


class AioKafka(Library):
    deletes_groups = False

    def __init__(self):
        super().__init__(install.python("aio_kafka.py"), VERSIONS["pip"]["aiokafka"])


class FranzGo(Library):
    has_consumer_protocol = True

    def __init__(self):
        super().__init__(install.go("franz-go"), VERSIONS["go"]["github.com/twmb/franz-go"])


class Sarama(Library):
    def __init__(self):
        super().__init__(install.go("sarama"), VERSIONS["go"]["github.com/IBM/sarama"])


class KafkaJs(Library):
    codecs = ["none", "gzip"]

    def __init__(self):
        super().__init__(install.node("kafkajs.cjs"), VERSIONS["npm"]["kafkajs"])
