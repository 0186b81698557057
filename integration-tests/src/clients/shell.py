"""Paths, child processes and assertions that all checks share."""

import contextlib
import ctypes
import itertools
import os
import random
import shutil
import socket
import struct
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterable, Sequence
from pathlib import Path

SOURCES = Path(__file__).resolve().parent
ROOT = SOURCES.parents[2]
BUILD = ROOT / "integration-tests/target/clients"
TIMEOUT_SECONDS = 90

# The system gives the higher ports to outgoing connections, which could take that of a server that is down.
PORTS = range(10_240, 32_768)
NEXT_PORTS = itertools.cycle(random.sample(PORTS, len(PORTS)))

# The words of a command may be paths and numbers too.
Command = Sequence[object]


def lines(items: Iterable[object]) -> str:
    return "".join(f"{item}\n" for item in items)


def scratch(name: str) -> Path:
    """Returns an empty directory."""
    directory = BUILD / "scratch" / name
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    return directory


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


def free_port() -> int:
    """Returns a port that nobody listens on, and that is not returned again before all the others."""
    for port in itertools.islice(NEXT_PORTS, len(PORTS)):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    raise OSError(f"found no free port between {PORTS[0]} and {PORTS[-1]}")


def http_status(method: str, url: str, body: bytes | None = None) -> int | str:
    """Calls a local server, bypassing any proxy, and returns its status or the reason for a failure."""
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"}, method=method)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as reply:
            return int(reply.status)
    except OSError as failure:
        return str(failure)


def isolate_network() -> None:
    """Moves this process into a new network namespace, so that it and its children can reach only each other."""
    if sys.platform != "linux":
        sys.exit(f"the suites need a network namespace, which only Linux has; this is {sys.platform}")
    import fcntl

    clone_newnet, clone_newuser, siocsifflags, iff_up = 0x40000000, 0x10000000, 0x8914, 1
    user, group = os.geteuid(), os.getegid()
    if ctypes.CDLL(None, use_errno=True).unshare(clone_newnet | (clone_newuser if user else 0)) != 0:
        sys.exit(f"cannot create a network namespace for the suites: {os.strerror(ctypes.get_errno())}; "
                 "allow unprivileged user namespaces, or run them as root")
    if user:
        Path("/proc/self/setgroups").write_text("deny")
        Path("/proc/self/uid_map").write_text(f"{user} {user} 1")
        Path("/proc/self/gid_map").write_text(f"{group} {group} 1")
    with socket.socket() as handle:
        fcntl.ioctl(handle, siocsifflags, struct.pack("16sH22x", b"lo", iff_up))
