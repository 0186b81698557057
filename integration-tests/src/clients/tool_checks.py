"""Checks for ready-made programs: kcat, Kafka's console tools, Kafka Streams and Kafka Connect."""

import collections
import contextlib
import itertools
import json
import re
import signal
import subprocess
from dataclasses import replace

import install
from driver_checks import AUTHENTICATION_ERROR, CODECS, SCRAM
from servers import USER, Cluster, Layout
from shell import (SOURCES, TIMEOUT_SECONDS, attempt, background, eventually, expect, free_port, http_status, lines,
                   refusal, run, scratch)

SHARE_CONSUMER = "consumer.ConsoleShareConsumer"
SHARE_GROUP_TOOL = "consumer.group.ShareGroupCommand"


class Kcat:
    """kcat has no admin commands, so these checks also cover automatic topic creation."""

    def __init__(self):
        self.kcat, self.version = install.kcat()

    def checks(self):
        return [self.records, self.large_batches, self.groups, self.sasl, self.transactions]

    def records(self, cluster, topic):
        expected = []
        for codec in CODECS:
            records = [(f"key-{n}", f"{codec} {n} " * 10 if n % 10 else None) for n in range(250)]
            produce = ["-P", "-t", topic, "-z", codec, "-K:", "-Z", "-H", f"codec={codec}", "-d", "msg"]
            result = attempt(self.command(cluster, *produce, "-X", "enable.idempotence=true"),
                             stdin=lines(f"{key}:{value or ''}" for key, value in records))
            assert result.returncode == 0, result.stderr[-2000:]
            # librdkafka sends uncompressed batches if it dislikes the broker's API versions.
            assert codec == "none" or f", {codec})" in result.stderr, f"no {codec} batch:\n{result.stderr[-2000:]}"
            expected += [(key, value, ["codec", codec]) for key, value in records]
        read = [json.loads(line) for line in self.call(cluster, "-C", "-t", topic, "-e", "-J").splitlines()]
        expect([(record["key"], record["payload"], record["headers"]) for record in read], expected)
        expect([record["offset"] for record in read], list(range(len(expected))))
        time = read[600]["ts"]
        first_at_time = next(record["offset"] for record in read if record["ts"] >= time)
        expect(self.call(cluster, "-Q", "-t", f"{topic}:0:{time}").split()[-1], str(first_at_time))
        return ", ".join(CODECS)

    def large_batches(self, cluster, topic):
        self.send(cluster, topic, range(20_000), "-X", "linger.ms=200")
        read = self.call(cluster, "-C", "-t", topic, "-e", "-f", r"%o %s\n")
        expect(read.splitlines(), [f"{n} {n}" for n in range(20_000)])

    def groups(self, cluster, topic):
        for numbers in (range(250), range(250, 500)):
            self.send(cluster, topic, numbers)
            read = self.call(cluster, "-G", topic, "-X", "auto.offset.reset=earliest", "-c", len(numbers), topic)
            expect(read.split(), [str(n) for n in numbers])

    def sasl(self, cluster, topic):
        self.groups(cluster, topic)
        # Its librdkafka repeats the nonce, which Kafka 4 refuses too.
        refusal(self.command(replace(cluster, mechanism=SCRAM[0]), "-L"), re.compile("librdkafka before 2.6.1"))
        return refusal(self.command(Cluster(cluster.bootstrap, "not-the-token"), "-L"), AUTHENTICATION_ERROR)

    def transactions(self, cluster, topic):
        """kcat commits at the end of its input, and aborts if it was told to terminate."""
        def read(isolation):
            return self.call(cluster, "-C", "-t", topic, "-e", "-X", f"isolation.level={isolation}").split()

        transactional = ["-X", f"transactional.id={topic}"]
        self.send(cluster, topic, range(250), *transactional)
        command = [str(word) for word in self.command(cluster, "-P", "-t", topic, *transactional)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0) as aborting:
            aborting.stdin.write(b"aborted\n" * 512)
            eventually(lambda: "aborted" in read("read_uncommitted"), True)
            eventually(lambda: read("read_committed"), [str(n) for n in range(250)])
            aborting.terminate()
        self.send(cluster, topic, range(250, 500), *transactional)
        eventually(lambda: read("read_committed"), [str(n) for n in range(500)])

    def send(self, cluster, topic, values, *options):
        self.call(cluster, "-P", "-t", topic, "-X", "enable.idempotence=true", *options, stdin=lines(values))

    def call(self, cluster, *arguments, stdin=""):
        return run(self.command(cluster, *arguments), stdin=stdin)

    def command(self, cluster, *arguments):
        sasl = ["-X", "security.protocol=SASL_PLAINTEXT", "-X", f"sasl.mechanism={cluster.mechanism}",
                "-X", f"sasl.username={USER}", "-X", f"sasl.password={cluster.password}"]
        return [*self.kcat, "-b", cluster.bootstrap, *(sasl if cluster.password else []), *arguments]


class KafkaTools:
    """Runs the classes behind Kafka's bin/kafka-*.sh scripts."""

    version = install.KAFKA_VERSION

    def __init__(self):
        self.java = install.java()

    def create(self, cluster, topic, partitions):
        self.call(cluster, "TopicCommand", "--create", "--topic", topic, "--partitions", partitions)

    def produce(self, cluster, topic, values, *options):
        self.call(cluster, "ConsoleProducer", "--topic", topic, *options, stdin=lines(values))

    def consume(self, cluster, topic, *options):
        return self.call(cluster, "consumer.ConsoleConsumer", "--topic", topic, "--from-beginning", *options).splitlines()

    def configure_group(self, cluster, group, *arguments):
        return self.call(cluster, "ConfigCommand", "--entity-type", "groups", "--entity-name", group, *arguments)

    def share_group_tool(self, cluster, *arguments):
        """Returns the rows of the tool's table, by the names of their columns."""
        header, *rows = map(str.split, self.call(cluster, SHARE_GROUP_TOOL, *arguments).strip().splitlines())
        return [dict(zip(header, row)) for row in rows]

    def share_offsets(self, cluster, group):
        """Returns the start offset and the lag of each partition."""
        return [(row["START-OFFSET"], row["LAG"])
                for row in self.share_group_tool(cluster, "--describe", "--group", group)]

    def call(self, cluster, tool, *arguments, stdin=""):
        return run(self.command(cluster, tool, *arguments), stdin=stdin)

    def command(self, cluster, tool, *arguments):
        main = f"org.apache.kafka.tools.{tool}"
        command = [*self.java, main, "--bootstrap-server", cluster.bootstrap, *arguments]
        if not cluster.password:
            return command
        module = "plain.PlainLoginModule" if cluster.mechanism == "PLAIN" else "scram.ScramLoginModule"
        config = scratch("sasl") / "client.properties"
        config.write_text(lines([
            "security.protocol=SASL_PLAINTEXT", f"sasl.mechanism={cluster.mechanism}",
            f"sasl.jaas.config=org.apache.kafka.common.security.{module} required"
            f' username="{cluster.user}" password="{cluster.password}";']))
        return [*command, "--command-config", config]


class ConsoleTools(KafkaTools):
    def checks(self):
        return [self.records, self.groups, self.consumer_protocol, self.share_groups, self.share_configs,
                self.admin, self.sasl, self.access, self.transactions]

    def records(self, cluster, topic):
        self.create(cluster, topic, 1)
        expected = []
        for codec in CODECS:
            records = [f"codec:{codec}\tkey-{n}\t{f'value {n}' if n % 10 else 'null'}" for n in range(250)]
            self.produce(cluster, topic, records, "--compression-codec", codec, "--reader-property", "parse.key=true",
                         "--reader-property", "parse.headers=true", "--reader-property", "null.marker=null")
            expected += [record.replace("null", "<none>") for record in records]
        formats = ["print.offset=true", "print.headers=true", "print.key=true", "null.literal=<none>"]
        read = self.consume(cluster, topic, "--max-messages", len(expected),
                            *(word for setting in formats for word in ("--formatter-property", setting)))
        expect(read, [f"Offset:{offset}\t{record}" for offset, record in enumerate(expected)])
        return ", ".join(CODECS)

    def groups(self, cluster, topic, protocol="classic"):
        def read(count):
            return self.consume(cluster, topic, "--group", topic, "--max-messages", count,
                                "--command-property", f"group.protocol={protocol}")

        def group_tool(*arguments):
            return self.call(cluster, "consumer.group.ConsumerGroupCommand", *arguments)

        self.create(cluster, topic, 1)
        self.produce(cluster, topic, range(500))
        expect(read(150), [str(n) for n in range(150)])
        # The columns are the group, topic, partition, committed offset, end offset and lag.
        expect(group_tool("--describe", "--group", topic).splitlines()[-1].split()[:6],
               [topic, topic, "0", "150", "500", "350"])
        expect(read(150), [str(n) for n in range(150, 300)])
        group_tool("--reset-offsets", "--group", topic, "--topic", topic, "--to-offset", 42, "--execute")
        expect(read(1), ["42"])
        expect(topic in group_tool("--list").split(), True)
        group_tool("--delete", "--group", topic)
        expect(topic in group_tool("--list").split(), False)

    def consumer_protocol(self, cluster, topic):
        self.groups(cluster, topic, "consumer")

    def share_groups(self, cluster, topic):
        group = f"{topic}-workers"
        consumer = [SHARE_CONSUMER, "--topic", topic, "--group", group]

        def tool(*arguments):
            return self.call(cluster, SHARE_GROUP_TOOL, *arguments)

        def describe(view):
            return self.share_group_tool(cluster, "--describe", "--group", group, view)

        def reset(*target):
            tool("--reset-offsets", "--group", group, "--topic", topic, *target, "--execute")

        self.create(cluster, topic, 1)
        self.produce(cluster, topic, range(150))
        member = self.command(cluster, *consumer, "--command-property", "client.id=worker")
        with background(member, "share-consumer") as (process, log):
            # A new group starts at the end of the topic.
            eventually(lambda: re.findall(r" (\d+) +\d+ *$", tool("--describe", "--group", group)), ["150"])
            self.produce(cluster, topic, range(150, 400))
            eventually(lambda: re.findall(r"^\d+$", log.read_text(), re.MULTILINE), [str(n) for n in range(150, 400)])
            expect([(row["CLIENT-ID"], row["ASSIGNMENT"]) for row in describe("--members")], [("worker", f"{topic}:0")])
            expect([group, "Stable"] in map(str.split, tool("--list", "--state").splitlines()), True)
            refused = attempt(self.command(cluster, SHARE_GROUP_TOOL, "--delete", "--group", group))
            assert "not EMPTY" in refused.stdout + refused.stderr, f"expected a refusal, got {refused}"
            process.terminate()
            process.wait(TIMEOUT_SECONDS)
        # The coordinator's column has two words, so only the last two columns can be counted on.
        expect(tool("--describe", "--group", group, "--state").split()[-2:], ["Empty", "0"])
        expect(self.share_offsets(cluster, group), [("400", "0")])

        reset("--to-earliest")
        expect(self.share_offsets(cluster, group), [("0", "400")])
        expect(self.call(cluster, *consumer, "--max-messages", 400).split(), [str(n) for n in range(400)])
        tool("--delete-offsets", "--group", group, "--topic", topic)
        expect(topic in tool("--describe", "--group", group).split(), False)
        reset("--to-latest")
        expect(self.share_offsets(cluster, group), [("400", "0")])
        tool("--delete", "--group", group)
        expect(group in tool("--list").split(), False)

    def share_configs(self, cluster, topic):
        """The group starts at the first record, and gives up on it after two deliveries."""
        def read(*options):
            return self.call(cluster, SHARE_CONSUMER, "--topic", topic, "--group", topic,
                             "--formatter-property", "print.delivery=true", *options).splitlines()

        settings = ["share.auto.offset.reset=earliest", "share.delivery.count.limit=2",
                    "share.record.lock.duration.ms=45000"]
        self.create(cluster, topic, 1)
        self.produce(cluster, topic, ["released"])
        self.configure_group(cluster, topic, "--alter", "--add-config", ",".join(settings))
        described = self.configure_group(cluster, topic, "--describe")
        expect(sorted(re.findall(r"^ +(share\.\S+) sensitive", described, re.MULTILINE)), settings)
        refusal(self.command(cluster, "ConfigCommand", "--entity-type", "groups", "--entity-name", topic, "--alter",
                             "--add-config", "share.delivery.count.limit=1"), re.compile("share.delivery.count.limit"))

        expect(read("--release", "--max-messages", 2), ["Delivery:1\treleased", "Delivery:2\treleased"])
        self.produce(cluster, topic, ["rejected"])
        expect(read("--reject", "--max-messages", 1), ["Delivery:1\trejected"])
        eventually(lambda: self.share_offsets(cluster, topic), [("2", "0")])

    def admin(self, cluster, topic):
        def offsets(time):
            return self.call(cluster, "GetOffsetShell", "--topic-partitions", f"{topic}:0", "--time", time).strip()

        entity = ["--entity-type", "topics", "--entity-name", topic]
        self.create(cluster, topic, 1)
        self.produce(cluster, topic, range(500))
        self.call(cluster, "TopicCommand", "--alter", "--topic", topic, "--partitions", 4)
        eventually(lambda: self.call(cluster, "TopicCommand", "--describe", "--topic", topic).count("Leader: "), 4)
        self.call(cluster, "ConfigCommand", *entity, "--alter", "--add-config", "retention.ms=86400000")
        eventually(lambda: "retention.ms=86400000" in self.call(cluster, "ConfigCommand", *entity, "--describe"), True)
        request = scratch(topic) / "delete.json"
        request.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": 123}]}))
        self.call(cluster, "DeleteRecordsCommand", "--offset-json-file", request)
        expect([offsets("earliest"), offsets("latest")], [f"{topic}:0:123", f"{topic}:0:500"])
        expect(self.consume(cluster, topic, "--max-messages", 1), ["123"])
        self.call(cluster, "TopicCommand", "--delete", "--topic", topic)
        eventually(lambda: topic in self.call(cluster, "TopicCommand", "--list").split(), False)

    def sasl(self, cluster, topic):
        self.produce(cluster, topic, ["secret"])
        expect(self.consume(cluster, topic, "--max-messages", 1), ["secret"])
        for mechanism in SCRAM:
            users = self.call(replace(cluster, mechanism=mechanism), "ConfigCommand", "--describe",
                              "--entity-type", "users", "--entity-name", USER)
            expect(f"{mechanism}=iterations=4096" in users, True)
        stranger = Cluster(cluster.bootstrap, "not-the-token")
        return refusal(self.command(stranger, "TopicCommand", "--list"), AUTHENTICATION_ERROR)

    def access(self, cluster: Cluster, topic: str) -> None:
        """The administrator's token creates a user, and then grants and revokes its rights."""
        def configure(*arguments: str) -> str:
            return self.call(cluster, "ConfigCommand", "--entity-type", "users", "--entity-name", topic, *arguments)

        user = Cluster(cluster.bootstrap, "user-secret", "SCRAM-SHA-512", topic)
        rights = ["--allow-principal", f"User:{topic}", "--producer", "--consumer", "--topic", topic, "--group", topic]
        configure("--alter", "--add-config", f"{user.mechanism}=[iterations=8192,password={user.password}]")
        configure("--alter", "--add-config", "producer_byte_rate=100000")
        described = configure("--describe")
        assert f"{user.mechanism}=iterations=8192" in described and "producer_byte_rate=100000" in described, described

        self.call(cluster, "AclCommand", "--add", *rights)
        listed = self.call(cluster, "AclCommand", "--list", "--topic", topic)
        expect(sorted(re.findall(r"operation=(\w+)", listed)), ["CREATE", "DESCRIBE", "READ", "WRITE"])
        self.produce(user, topic, ["granted"])
        expect(self.consume(user, topic, "--group", topic, "--max-messages", 1), ["granted"])

        self.call(cluster, "AclCommand", "--remove", "--force", *rights)
        expect(self.call(user, "TopicCommand", "--list").split(), [])
        configure("--alter", "--delete-config", "producer_byte_rate")
        configure("--alter", "--delete-config", user.mechanism)
        expect(configure("--describe").split(), [])

    def transactions(self, cluster, topic):
        self.create(cluster, topic, 3)
        # Its stop file exists, so the program ends after one commit, one abort and another commit.
        run([*self.java, SOURCES / "kafka/Sequences.java", cluster.bootstrap, topic, scratch(topic)])
        read = self.consume(cluster, topic, "--isolation-level", "read_committed", "--max-messages", 60)
        expect(sorted(read), [f"{key}:{n}" for key in range(6) for n in range(10)])
        described = self.call(cluster, "TransactionsCommand", "describe", "--transactional-id", topic)
        assert "CompleteCommit" in described, described
        expect(topic in self.call(cluster, "TransactionsCommand", "list").split(), True)


class LogCompactionTester(KafkaTools):
    """Kafka's own tool, which compares the last value of each key that it produced with what it consumes."""

    def checks(self):
        return [self.compaction]

    def compaction(self, walrus, name):
        layout = Layout([free_port() for _ in range(3)], segment_entries=5000)
        with contextlib.ExitStack() as running:
            nodes = walrus.start("compaction", layout, running)
            walrus.await_settled(nodes)
            cli = walrus.cli(nodes[0])
            command = self.command(Cluster(layout.bootstrap), "LogCompactionTester", "--messages", 200_000,
                                   "--topics", 2, "--duplicates", 10, "--percent-deletes", 10, "--sleep", 30)
            tester, log = running.enter_context(background(command, "log-compaction-tester"))
            eventually(lambda: "..to topics" in log.read_text() or tester.poll() is not None, True, TIMEOUT_SECONDS)
            topics = re.findall(r"log-cleaner-test-[-\d]+", log.read_text())
            assert topics, f"the tool created no topic:\n{log.read_text()[-2000:]}"

            # The tool asks for one replica, which would leave the copies of compacted segments untested.
            tester.send_signal(signal.SIGSTOP)
            for topic in dict.fromkeys(topics):
                for change in (["replicas", topic, 3], ["config", topic, "--max-compaction-lag", "1s"]):
                    run([*cli, "topic", *change])
            tester.send_signal(signal.SIGCONT)

            # One node is down or starting at all times, until a node has crashed under the consumer too.
            for kills, node in enumerate(itertools.cycle(nodes), 1):
                is_last = "Consuming messages" in log.read_text() or tester.poll() is not None
                node.crash_and_restart()
                assert kills < 100, f"the tool does not finish producing; see {log}"
                if is_last:
                    break
            eventually(lambda: tester.poll() is not None, True, 2 * TIMEOUT_SECONDS)
            eventually(lambda: json.loads(attempt([*cli, "cluster", "health", "-o", "json"]).stdout)["reasons"], [],
                       TIMEOUT_SECONDS)
        output = log.read_text()
        assert tester.returncode == 0 and "Data verification is completed" in output, output[-2000:]
        rows = re.search(r"\d+ rows of data produced, .*\((.+)% reduction\)", output)
        # Each key is written ten times on average, so complete compaction removes 90%.
        assert float(rows[1].replace(",", ".")) >= 80, f"expected a reduction of at least 80%, got: {rows[0]}"
        return f"{rows[0]}; {re.search(r'Validated .* mismatches', output)[0]}; {kills} crashes"


class Streams(KafkaTools):
    CHANGELOG_READER = "org.apache.kafka.streams.processor.internals.StoreChangelogReader"

    def checks(self):
        return [self.word_count]

    def word_count(self, cluster, topic):
        """The second instance starts without local state, so it must restore the counts from the changelog."""
        self.create(cluster, topic, 3)
        self.create(cluster, f"{topic}-counts", 1)
        counts = collections.Counter()
        reader = self.command(cluster, "consumer.ConsoleConsumer", "--topic", f"{topic}-counts", "--from-beginning",
                              "--formatter-property", "print.key=true")
        with background(reader, "streams-output") as (_, output):
            def latest_counts():
                rows = (line.split("\t") for line in output.read_text().splitlines())
                return {row[0]: row[1] for row in rows if len(row) == 2 and row[0].startswith("word")}

            def await_counts():
                eventually(latest_counts, {word: str(count) for word, count in counts.items()}, TIMEOUT_SECONDS)

            for instance in (1, 2):
                text = [f"word{n % 7} word{n % 50} word{instance}" for n in range(500)]
                counts.update(" ".join(text).split())
                self.produce(cluster, topic, text)
                command = [*self.java, f"-Dorg.slf4j.simpleLogger.log.{self.CHANGELOG_READER}=info",
                           SOURCES / "kafka/WordCount.java", cluster.bootstrap, topic, scratch(topic)]
                with background(command, f"streams-{instance}") as (process, log):
                    await_counts()
                    if instance == 1:
                        counts.update(self.repeat_slowly(cluster, topic, list(counts)))
                        await_counts()
                    process.terminate()
                    process.wait(TIMEOUT_SECONDS)
                if instance == 1:
                    written = self.compact_changelog(cluster, topic)
        restored = sum(map(int, re.findall(r"with a total number of (\d+) records", log.read_text())))
        assert len(counts) <= restored < written / 4, f"restored {restored} of {written} records for {len(counts)} keys"
        return f"restored {len(counts)} counts from {restored} of the {written} records written to the changelog"

    def repeat_slowly(self, cluster, topic, words, times=80):
        """Streams writes a count to its changelog once per commit, so the updates must span many commits."""
        line = scratch(f"{topic}-input") / "line.txt"
        line.write_text(" ".join(words))
        self.call(cluster, "ProducerPerformance", "--topic", topic, "--payload-file", line, "--num-records", times,
                  "--throughput", 10)
        return words * times

    def compact_changelog(self, cluster, topic):
        """Waits until most records of the changelog are gone, and returns the number that were written."""
        ends = self.call(cluster, "GetOffsetShell", "--topic", f"{topic}-app-.*-changelog").split()
        changelog = ends[0].split(":")[0]
        written = sum(int(end.split(":")[2]) for end in ends)
        self.call(cluster, "ConfigCommand", "--entity-type", "topics", "--entity-name", changelog, "--alter",
                  "--add-config", "max.compaction.lag.ms=1000")
        keys = ["--timeout-ms", 8000, "--formatter-property", "print.key=true",
                "--formatter-property", "print.value=false"]
        eventually(lambda: 0 < len(self.consume(cluster, changelog, *keys)) < written / 4, True, TIMEOUT_SECONDS)
        return written


class Connect(KafkaTools):
    def checks(self):
        return [self.file_source]

    def file_source(self, cluster, topic):
        """A restarted worker in distributed mode finds its connector and its file position in the cluster."""
        source = scratch(topic) / "source.txt"
        source.write_text(lines(range(300)))
        with self.worker(cluster, topic, source.parent) as configure:
            configure({"connector.class": "FileStreamSource", "file": str(source), "topic": topic})
            expect(self.consume(cluster, topic, "--max-messages", 300), [str(n) for n in range(300)])
        source.write_text(lines(range(600)))
        with self.worker(cluster, topic, source.parent):
            expect(self.consume(cluster, topic, "--max-messages", 600), [str(n) for n in range(600)])

    @contextlib.contextmanager
    def worker(self, cluster, topic, directory):
        """Runs a worker, and yields a function that configures its connector."""
        url = f"http://127.0.0.1:{free_port()}"
        settings = [f"bootstrap.servers={cluster.bootstrap}", f"group.id={topic}-workers", f"listeners={url}",
                    "plugin.discovery=service_load", "offset.storage.partitions=3"]
        settings += [f"{part}.converter=org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")]
        for store in ("config", "offset", "status"):
            settings += [f"{store}.storage.topic={topic}-{store}", f"{store}.storage.replication.factor=-1"]
        config = directory / "worker.properties"
        config.write_text(lines(settings))

        command = [*self.java, "org.apache.kafka.connect.cli.ConnectDistributed", config]
        with background(command, "connect") as (process, _):
            eventually(lambda: http_status("GET", f"{url}/health"), 200, TIMEOUT_SECONDS)
            yield lambda connector: expect(
                http_status("PUT", f"{url}/connectors/file/config", json.dumps(connector).encode()), 201)
            process.terminate()
            process.wait(TIMEOUT_SECONDS)
