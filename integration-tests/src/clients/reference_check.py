"""Sends the same requests to Kafka and to Walrus, and judges the differences by accepted-differences.ini."""

import collections
import configparser
import contextlib
import os
import re
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass

import install
from servers import Kafka, Layout, Product
from shell import SOURCES, Command, background, free_port, run, scratch
from suite_checks import manual_section, plain

LIST = SOURCES / "accepted-differences.ini"
SEEDS = range(1, 9)
SECONDS_PER_SEED_MAX = 300
# The checks that run once for each seed, with their program and its log.
SEEDED = {"seeds": ("Sequence", "reference"), "share_groups": ("ShareSequence", "reference-share-groups")}
CHECKS = (*SEEDED, "node_down")
ANSWER_CHARS_MAX = 160

# Kafka's defaults would make each compaction and each timeout take ten seconds or more.
PROMPT_KAFKA = {"log.cleaner.backoff.ms": 50, "log.cleaner.dedupe.buffer.size": 4 << 20,
                "transaction.abort.timed.out.transaction.cleanup.interval.ms": 100}


@dataclass(frozen=True)
class Comparison:
    line: int
    request: str
    details: str
    kafka: str
    walrus: str

    def matches(self, patterns: Sequence[str]) -> bool:
        return all(map(re.fullmatch, patterns, (self.request, self.kafka, self.walrus)))

    def __str__(self) -> str:
        start = max(0, len(os.path.commonprefix([self.kafka, self.walrus])) - ANSWER_CHARS_MAX // 2)
        kafka, walrus = (("..." if start else "") + answer[start:start + ANSWER_CHARS_MAX]
                         for answer in (self.kafka, self.walrus))
        return f"  line {self.line}: {self.request} ({self.details})\n    Kafka:  {kafka}\n    Walrus: {walrus}"


def read_list() -> list[tuple[str, list[str]]]:
    """Returns each accepted case as the name of its section and its three patterns."""
    sections = configparser.ConfigParser(interpolation=None)
    sections.read_string(LIST.read_text(), str(LIST))
    cases = []
    for name in sections.sections():
        entry = sections[name]
        if set(entry) != {"reason", "manual", "says", "cases"} or not all(entry.values()):
            sys.exit(f"{LIST}: [{name}] needs 'reason', 'manual', 'says' and 'cases'; got {', '.join(entry)}")
        if plain(entry["says"]) not in manual_section(entry["manual"]):
            sys.exit(f"{LIST}: [{name}] expects {entry['manual']} to say '{entry['says']}', but it does not; "
                     "quote the sentence that describes the difference")
        for line in entry["cases"].strip().splitlines():
            if len(patterns := line.split(" / ")) != 3:
                sys.exit(f"{LIST}: [{name}] expects REQUEST / KAFKA / WALRUS on each line, got '{line}'")
            cases.append((name, patterns))
    return cases


def parse(transcript: str) -> dict[str, list[Comparison]]:
    seeds: dict[str, list[Comparison]] = {}
    current: list[Comparison] = []
    for number, line in enumerate(transcript.splitlines(), 1):
        if line.startswith(("seed ", "phase ")):
            current = seeds[line] = []
        elif line.count("\t") == 3:
            current.append(Comparison(number, *line.split("\t")))
    return seeds


def judge(transcript: str, cases: Sequence[tuple[str, list[str]]]) -> bool:
    """Prints the first unexpected difference of each kind of request, since later ones often follow from it."""
    accepted = collections.Counter({name: 0 for name, _ in cases})
    outcomes = []
    for seed, comparisons in parse(transcript).items():
        unexpected: dict[str, Comparison] = {}
        for one in comparisons:
            if one.kafka == one.walrus:
                continue
            if name := next((name for name, patterns in cases if one.matches(patterns)), None):
                accepted[name] += 1
            else:
                unexpected.setdefault(one.request, one)
        print(f"{'FAILED' if unexpected else 'ok    '} {seed}: {len(comparisons)} answers compared",
              *unexpected.values(), sep="\n")
        outcomes.append(not unexpected)
    for name, count in accepted.items():
        print(f"accepted {count} times: {name}")
    return bool(outcomes) and all(outcomes)


def transcribe(command: Command, log_name: str, seconds_max: int, cases: Sequence[tuple[str, list[str]]] = ()) -> bool:
    """Runs a program that prints the answers of both clusters, and returns whether they agree."""
    with background(command, log_name) as (process, log):
        print(f"writing all requests and answers to {log}", flush=True)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(seconds_max)
    transcript = log.read_text()
    passed = judge(transcript, cases)
    if process.returncode != 0:
        print(f"FAILED the comparison did not finish:\n{transcript[-2000:]}")
    return passed and process.returncode == 0


def ports_of(layouts: Sequence[Layout], brokers: int = 3) -> list[str]:
    return [",".join(map(str, layout.ports[:brokers])) for layout in layouts]


def compare_seeds(java: Command, program: str, log_name: str, seeds: Sequence[int], product: Product) -> bool:
    cases = read_list()
    with contextlib.ExitStack() as running:
        broker = Layout([free_port()])
        Kafka(PROMPT_KAFKA).start("reference-kafka", broker, running)
        nodes = Layout([free_port() for _ in range(3)], segment_entries=20)
        product.await_settled(product.start("reference-walrus", nodes, running))
        return transcribe([*java, program, *ports_of([broker, nodes]), *seeds], log_name,
                          SECONDS_PER_SEED_MAX * len(seeds), cases)


def compare_with_node_down(java: Command, product: Product) -> bool:
    with contextlib.ExitStack() as running:
        layouts, thirds = [], []
        for name, one in {"kafka": Kafka(), "walrus": product}.items():
            layouts.append(Layout([free_port() for _ in range(3)]))
            brokers = one.start(f"node-down-{name}", layouts[-1], running)
            one.await_settled(brokers)
            thirds.append(brokers[2])

        def phase(name: str, live: int) -> bool:
            return transcribe([*java, "NodeDown", *ports_of(layouts, live), name], f"reference-{name}",
                              SECONDS_PER_SEED_MAX)

        outcomes = [phase("up", 3)]
        for third in thirds:
            third.stop()
        outcomes.append(phase("down", 2))
        for third in thirds:
            third.launch()
            third.await_ready()
        return phase("back", 3) and all(outcomes)


def compare(seeds: Sequence[int], checks: Sequence[str], product: Product) -> bool:
    checks = checks or (list(SEEDED) if seeds else CHECKS)
    *java, jars = install.java()
    classes = scratch("reference-classes")
    run(["javac", "-proc:none", "-cp", jars, "-d", classes, *(SOURCES / "reference").glob("*.java")])
    java.append(f"{jars}:{classes}")
    outcomes = [compare_seeds(java, *SEEDED[name], sorted(set(seeds or SEEDS)), product)
                for name in SEEDED if name in checks]
    if "node_down" in checks:
        outcomes.append(compare_with_node_down(java, product))
    return all(outcomes)
