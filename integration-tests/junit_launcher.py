"""Runs JUnit without Maven, for the scripts that need a class path of their own."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TARGET = ROOT / "integration-tests" / "target"
CONSOLE = TARGET / "junit-console"

SHORT_LIVED = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:MetaspaceSize=256m"]
# As in the build, tests must not use the profiles of the person who runs them, or look for cloud credentials.
ENVIRONMENT = {**os.environ, "XDG_CONFIG_HOME": str(TARGET / "config"), "AWS_EC2_METADATA_DISABLED": "true"}

stopping = threading.Event()


class Broken(Exception):
    """Something other than a test has failed, so the run proves nothing."""


def build(log: Path) -> None:
    say("Compiling the checkout")
    maven = ["mvn", "-B", "-ntp"]
    class_paths = ["dependency:build-classpath", "-Dmdep.outputFile=target/test.classpath"]
    require("the build failed", [*maven, "-pl", "!node/examples", "process-test-classes", *class_paths], ROOT, log)
    junit = re.findall(r"junit-platform-engine-([\d.]+)\.jar", class_path("wal"))[0]
    artifact = f"-Dartifact=org.junit.platform:junit-platform-console-standalone:{junit}"
    shutil.rmtree(CONSOLE, ignore_errors=True)
    download = [*maven, "-N", "dependency:copy", artifact, f"-DoutputDirectory={CONSOLE}"]
    require("JUnit's console launcher is not available", download, ROOT, log)


def junit_command(jvm_options: list[str], path: list[str], tests: list[str]) -> list[str]:
    """Each test is the qualified name of a class, which "#method" may follow."""
    java = ["java", "-ea", "-Xmx1g", *SHORT_LIVED, "-XX:ReservedCodeCacheSize=240m", "-Djava.awt.headless=true",
            "-Dwalrus.compiler=-XX:TieredStopAtLevel=1", "-Dkeystore.pkcs12.keyPbeIterationCount=1"]
    console = ["org.junit.platform.console.ConsoleLauncher", "execute", "--disable-ansi-colors"]
    classes = sorted({f"--select-class={test.partition('#')[0]}" for test in tests})
    methods = [f"--include-methodname={test if '#' in test else test + '[#$].*'}" for test in tests]
    return [*java, *jvm_options, "-cp", os.pathsep.join(path), *console, *classes, *methods]


def class_path(module: str) -> str:
    target = ROOT / module / "target"
    dependencies = (target / "test.classpath").read_text(encoding="utf-8").strip()
    return os.pathsep.join(map(str, [target / "test-classes", target / "classes", dependencies]))


def own_classes(module: str) -> list[str]:
    return [entry for entry in class_path(module).split(os.pathsep) if Path(entry).is_relative_to(ROOT)]


def libraries(module: str) -> list[str]:
    own = own_classes(module)
    return [*(entry for entry in class_path(module).split(os.pathsep) if entry not in own), str(CONSOLE / "*")]


def require(problem: str, command: list[str | Path], directory: Path, log: Path) -> None:
    if execute(command, directory, log) != 0:
        raise Broken(f"{problem}; see {log}")


def execute(command: list[str | Path], directory: Path, log: Path, seconds: int | None = None) -> int | None:
    """Returns the exit code, or None after a timeout. Ends any processes that the command leaves behind."""
    with log.open("a") as output:
        try:
            process = subprocess.Popen(command, cwd=directory, env=ENVIRONMENT, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output, start_new_session=True)
        except FileNotFoundError as missing:
            raise Broken(f"{command[0]} must be on the PATH") from missing
    started = time.monotonic()
    try:
        while seconds is None or time.monotonic() - started < seconds:
            if stopping.is_set():
                raise Broken("the run was stopped")
            with contextlib.suppress(subprocess.TimeoutExpired):
                return process.wait(1)
        return None
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)


def say(line: str) -> None:
    """Uses a single write, so that the lines of two jobs do not mix."""
    print(line + "\n", end="", flush=True)


def run_script(main: Callable[[], int]) -> None:
    """Exits with the result of main. A signal becomes an exception, so that the running commands are ended."""
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    try:
        sys.exit(main())
    except Broken as broken:
        print(f"error: {broken}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
