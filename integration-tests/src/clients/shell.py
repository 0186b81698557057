"""Paths, child processes and assertions that all checks share."""

import contextlib
import os
import socket
import subprocess
import time
from pathlib import Path

SOURCES = Path(__file__).resolve().parent
ROOT = SOURCES.parents[2]
BUILD = ROOT / "integration-tests/target/clients"
TIMEOUT_SECONDS = 90


def attempt(command, stdin="", env=None, cwd=None, timeout=TIMEOUT_SECONDS):
    """Runs a command to its end, whatever its exit code."""
    words = [str(word) for word in command]
    try:
        return subprocess.run(words, input=stdin, env={**os.environ, **(env or {})}, cwd=cwd, timeout=timeout,
                              capture_output=True, text=True)
    except subprocess.TimeoutExpired as late:
        errors = (late.stderr or b"").decode(errors="replace")
        raise AssertionError(f"{' '.join(words)} did not end within {timeout} s:\n{errors[-2000:]}") from None


def run(command, **options):
    """Runs a command that must succeed, and returns its output."""
    result = attempt(command, **options)
    assert result.returncode == 0, f"{' '.join(result.args)} failed:\n{result.stdout[-500:]}{result.stderr[-2000:]}"
    return result.stdout


def refusal(command, pattern, **options):
    """Runs a command that must fail without retrying, and returns the line that matches the pattern."""
    result = attempt(command, timeout=20, **options)
    assert result.returncode != 0, f"expected {' '.join(result.args)} to fail, but it succeeded"
    lines = [line for line in result.stderr.splitlines() if pattern.search(line)]
    assert lines, f"expected an error that matches '{pattern.pattern}', got:\n{result.stderr[-2000:]}"
    return lines[-1].strip()


@contextlib.contextmanager
def background(command, log_name, env=None):
    """Runs a command until the block ends, and yields its process and log file."""
    log = BUILD / "logs" / f"{log_name}.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("w") as output:
        process = subprocess.Popen([str(word) for word in command], env={**os.environ, **(env or {})},
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
    try:
        yield process, log
    finally:
        process.kill()
        process.wait()


def expect(actual, expected):
    if isinstance(actual, list) and isinstance(expected, list):
        for index, (got, wanted) in enumerate(zip(actual, expected)):
            assert got == wanted, f"at index {index}, expected {wanted}, got {got}"
        assert len(actual) == len(expected), f"expected {len(expected)} items, got {len(actual)}"
    assert actual == expected, f"expected {expected}, got {actual}"


def eventually(read, expected, timeout=30):
    """Polls until read() returns the expected value, since a change reaches each broker separately."""
    deadline = time.monotonic() + timeout
    while (actual := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.2)
    expect(actual, expected)


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]
