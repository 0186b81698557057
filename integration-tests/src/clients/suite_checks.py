"""Runs the suites, and compares their results with expected-failures.ini."""

import collections
import configparser
import contextlib
import enum
import functools
import os
import re
import shutil
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from servers import Kafka, Product
from shell import BUILD, ROOT, SOURCES, isolate_network
from suites import SUITES, Status, Suite, within

LIST = SOURCES / "expected-failures.ini"
MANUAL = ROOT / "node/docs"


@dataclass(frozen=True)
class ExpectedFailure:
    suite: str
    test: str
    reason: str
    output: re.Pattern[str]
    also_on_kafka: bool


class Verdict(enum.Enum):
    """The verdict on a test is the first of these that applies to it or to a subtest."""

    UNEXPECTED = "FAILED"
    EXPECTED = "expected"
    PASSED = "ok"
    SKIPPED = "skipped"


def read_list() -> list[ExpectedFailure]:
    reasons = configparser.ConfigParser(interpolation=None)
    reasons.read_string(LIST.read_text(), str(LIST))
    failures = []
    for reason in reasons.sections():
        entry = reasons[reason]
        if set(entry) not in ({"manual", "says", "output", "tests"}, {"kafka", "output", "tests"}):
            sys.exit(f"{LIST}: [{reason}] needs 'tests', 'output', and either 'manual' and 'says' or 'kafka'; "
                     f"got {', '.join(entry)}")
        if "manual" in entry and not (entry["says"] and plain(entry["says"]) in manual_section(entry["manual"])):
            sys.exit(f"{LIST}: [{reason}] expects {entry['manual']} to say '{entry['says']}', but it does not; "
                     "quote the sentence that names the missing feature")
        for line in entry["tests"].strip().splitlines():
            suite, _, test = line.partition(" ")
            if not (test and any(within(name, suite) for name in SUITES)):
                sys.exit(f"{LIST}: [{reason}] expects a suite and a test on each line, got '{line}'")
            failures.append(ExpectedFailure(suite, test, reason, re.compile(entry["output"]), "kafka" in entry))
    return failures


def manual_section(link: str) -> str:
    """Returns the text below the heading that PAGE#ANCHOR names, or nothing if there is no such heading."""
    page, _, anchor = link.partition("#")
    text = (MANUAL / page).read_text() if (MANUAL / page).is_file() else ""
    for section in re.split(r"^#+ ", text, flags=re.MULTILINE):
        heading, _, body = section.partition("\n")
        if re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") == anchor:
            return plain(body)
    return ""


def plain(markdown: str) -> str:
    return " ".join(re.sub(r"[*`\[]|\]\(.*?\)", "", markdown).split())


def judge(status: Status | None, listed: ExpectedFailure | None, output: str) -> tuple[Verdict, str]:
    """Returns the verdict on a test or subtest, and its explanation. The status is None if it reported none."""
    if not listed:
        if status is Status.FAILED:
            return Verdict.UNEXPECTED, "is not an expected failure"
        return (Verdict.PASSED, "") if status is Status.PASSED else (Verdict.SKIPPED, "was skipped")
    if status is not Status.FAILED:
        found = {Status.PASSED: "passed", Status.SKIPPED: "was skipped", None: "did not run"}[status]
        return Verdict.UNEXPECTED, f"{found}, but {LIST.name} lists it under [{listed.reason}]"
    if not listed.output.search(output):
        return Verdict.UNEXPECTED, f"failed without '{listed.output.pattern}', which [{listed.reason}] expects"
    return Verdict.EXPECTED, f"fails: {listed.reason}"


def run_test(name: str, suite: Suite, expected: Sequence[ExpectedFailure], logs: Path, test: str) -> Verdict:
    start = time.monotonic()
    log = logs / f"{test.replace('/', '-')}.log"
    statuses = suite.run(test, log)
    output = log.read_text(errors="replace")
    listed = {failure.test: failure for failure in expected if within(failure.test, test)}
    # A listed test stands for all of its subtests.
    for part in [part for part in statuses if part not in listed]:
        for parent in filter(lambda parent: within(part, parent), listed):
            if statuses.pop(part, None) is Status.FAILED:
                statuses[parent] = Status.FAILED
    parts = {part: judge(statuses.get(part), listed.get(part), output) for part in [*statuses, *listed]}
    verdict = min((verdict for verdict, _ in parts.values()), key=list(Verdict).index)
    report = [f"{verdict.value:8} {name} {test} ({time.monotonic() - start:.1f} s)"]
    if verdict is not Verdict.SKIPPED:
        report += [f"{part} {explanation}" for part, (_, explanation) in parts.items() if explanation]
    if verdict is Verdict.UNEXPECTED:
        report.append(f"see {log}")
    print("\n           ".join(report) + "\n", end="", flush=True)
    return verdict


def run_suite(name: str, suite: Suite, tests: Sequence[str], expected: Sequence[ExpectedFailure],
              product: Product) -> list[Verdict]:
    # The process id keeps the files of simultaneous runs apart.
    label = f"suites-{os.getpid()}/{name}"
    with contextlib.ExitStack() as servers:
        servers.callback(shutil.rmtree, BUILD / "scratch" / label.split("/")[0], ignore_errors=True)
        suite.prepare(label, product.start(label, suite.layout, servers), servers)
        pool = ThreadPoolExecutor(suite.concurrent_tests)
        servers.callback(suite.abort)
        servers.callback(pool.shutdown, wait=False, cancel_futures=True)
        verdict_on = functools.partial(run_test, name, suite, expected, BUILD / "logs" / label)
        verdicts = list(pool.map(verdict_on, [test for test in tests if test not in suite.exclusive_tests]))
        return verdicts + [verdict_on(test) for test in tests if test in suite.exclusive_tests]


def run_suites(names: Sequence[str], wanted: Sequence[str], product: Product) -> bool:
    """Runs the wanted tests of the named suites, and returns whether every result was as expected.

    By default it runs all tests on Walrus, and on Kafka those that are listed as failing there too.
    """
    failures = read_list()
    suites = {name: create() for name, create in SUITES.items()
              if not names or any(within(name, given) for given in names)}
    isolate_network()
    plans = []
    for name, suite in suites.items():
        tests = suite.tests()
        expected = [failure for failure in failures if within(name, failure.suite)]
        if isinstance(product, Kafka):
            expected = [failure for failure in expected if failure.also_on_kafka]
        if wanted:
            tests = [test for test in tests if any(within(test, given) for given in wanted)]
        elif isinstance(product, Kafka):
            tests = [test for test in tests if any(within(failure.test, test) for failure in expected)]
        if tests:
            plans.append((name, suite, tests, expected))
    for given in wanted:
        if not any(within(test, given) for _, _, tests, _ in plans for test in tests):
            sys.exit(f"expected a test of {', '.join(suites)}, got '{given}'; name a top-level test, or a number")
    for failure in failures:
        passes = [name for name in SUITES if within(name, failure.suite)]
        if all(name in suites for name in passes) and not any(
                within(failure.test, test) for name in passes for test in suites[name].tests()):
            sys.exit(f"{LIST}: [{failure.reason}] lists {failure.test}, but {failure.suite} has no such test")

    totals = {plan[0]: collections.Counter(run_suite(*plan, product)) for plan in plans}
    for name, count in totals.items():
        print(f"{name}: {count[Verdict.PASSED]} passed, {count[Verdict.EXPECTED]} failed as expected, "
              f"{count[Verdict.SKIPPED]} skipped, {count[Verdict.UNEXPECTED]} unexpected")
    if not totals:
        print("No test of these suites is listed as failing on Kafka; name the tests to run with --check.")
    return not any(count[Verdict.UNEXPECTED] for count in totals.values())
