"""Compares the results of released tests with differences.txt, which describes its own format."""

import re
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from junit_launcher import Broken

KINDS = ("Corrected", "Reworded", "Internal")
ENTRY = re.compile(r"  (?P<versions>[\d.,]+) (?P<test>\w+(#\w+)?)(\[(?P<cases>[\d,]+)])?: (?P<text>\S.*)")
LINK_ERROR = re.compile(
    r"java\.lang\.(?:NoClassDefFound|NoSuchMethod|NoSuchField|AbstractMethod|IllegalAccess|Instantiation"
    r"|IncompatibleClassChange)Error: (.*)")


@dataclass(frozen=True)
class Result:
    """One run of a test. The outcome is PASSED, FAILED or SKIPPED, and the detail is a stack trace or a reason."""

    test: str
    outcome: str
    detail: str

    @property
    def short_name(self) -> str:
        return re.sub(r"^[\w.]*\.|\$\w+", "", self.test)


@dataclass(frozen=True)
class Difference:
    kind: str
    version: str
    test: str
    text: str

    def explains(self, result: Result, api: set[str]) -> bool:
        names = {result.short_name}
        if self.kind == "Internal":
            names.add(result.short_name.partition("#")[0])
        if result.outcome != "FAILED" or self.test not in names or self.text not in one_line(result.detail):
            return False
        link_errors = LINK_ERROR.findall(result.detail)
        if self.kind == "Internal":
            return bool(link_errors) and all(is_internal(message, api) for message in link_errors)
        return not link_errors


def is_internal(link_error: str, api: set[str]) -> bool:
    """An error that does not clearly name an internal class or method counts as a break of the API."""
    if missing_class := re.fullmatch(r"io/walrus/[\w/$]+", link_error):
        return missing_class[0].replace("/", ".") not in api
    method = re.fullmatch(r"'\S+ (io\.walrus\.[\w.$]+)\.([\w<>]+)\(.*\)'", link_error)
    return method is not None and f"{method[1]}#{method[2].replace('<init>', 'new')}" not in api


def parse_api(signatures: str) -> set[str]:
    """Returns each "TYPE" and "TYPE#method" of a release's api.txt. Constructors are named "new"."""
    api, owner = set(), ""
    for line in signatures.splitlines():
        if not line.startswith(" "):
            owner = line
            api.add(owner)
        elif method := re.search(r"(\w+)\(", line):
            api.add(f"{owner}#{'new' if method[1] == 'super' else method[1]}")
    return api


def parse_differences(text: str) -> list[Difference]:
    differences, kind = [], None
    for number, line in enumerate(text.splitlines(), 1):
        if not line or line.startswith("#"):
            kind = None
        elif heading := re.match(rf"({'|'.join(KINDS)}): \S", line):
            kind = heading[1]
        elif kind and (entry := ENTRY.fullmatch(line)):
            cases = [f"[{case}]" for case in entry["cases"].split(",")] if entry["cases"] else [""]
            differences += [Difference(kind, version, entry["test"] + case, entry["text"])
                            for version in entry["versions"].split(",") for case in cases]
        elif not kind or line.startswith(" "):
            raise Broken(f"differences.txt:{number}: expected 'KIND: REASON' with one of {', '.join(KINDS)}, "
                         f"and then '  VERSIONS Class#method: TEXT'; got '{line}'")
    return differences


def read_results(reports: Path) -> list[Result]:
    return [result_of(case) for file in sorted(reports.glob("TEST-*.xml"))
            for case in ElementTree.parse(file).iter("testcase")]


def unloadable_classes(output: str) -> list[Result]:
    """Returns a failure for each test class whose own signatures mention a missing class."""
    issue = r"className = '([\w.]+)'.* resolution failed\n.*Source: .*\n(?:\s+at .*\n)*\s*Cause: (.*)"
    return [Result(name, "FAILED", cause) for name, cause in dict(re.findall(issue, output)).items()]


def result_of(case: ElementTree.Element) -> Result:
    test = f"{case.get('classname')}#{case.get('name', '').partition('(')[0]}"
    if failures := [*case.iter("failure"), *case.iter("error")]:
        number = "".join(re.findall(r"\[\d+]$", case.get("name", "")))
        return Result(test + number, "FAILED", "\n".join(failure.text or "" for failure in failures))
    if (skipped := case.findtext("skipped")) is not None:
        reason = re.sub(r"^\S+Exception: (Assumption failed: )?", "", skipped.partition("\n")[0])
        return Result(test, "SKIPPED", reason)
    return Result(test, "PASSED", "")


def problems(results: list[Result], listed: list[Difference], api: set[str]) -> list[str]:
    unlisted = [f"{result.short_name} fails, and no entry explains it: {one_line(result.detail)[:600]}"
                for result in results
                if result.outcome == "FAILED" and not any(entry.explains(result, api) for entry in listed)]
    stale = [f"{entry.test} is listed, but does not fail as its entry says: {entry.text}"
             for entry in listed if not any(entry.explains(result, api) for result in results)]
    return unlisted + stale


def one_line(text: str) -> str:
    """Leaves out the stack frames."""
    return " ".join(re.sub(r"^\s+at .*", "", text, flags=re.M).split())
