"""Starts the Walrus nodes that the clients connect to."""

import hashlib
import json
import re
import secrets
import shutil
from dataclasses import dataclass

from shell import BUILD, background, eventually

USER = "clients"

# Tiny segments make every check cross rollovers, and with them changes of leader.
ENVIRONMENT = {
    "WALRUS_MAX_SEGMENT_ENTRIES": "100",
    "WALRUS_MONITOR_CHECK_MS": "200",
    "WALRUS_WARM_UP": "0",
    "WALRUS_BUSY_POLL": "0",
    "JDK_JAVA_OPTIONS": "-Xmx512m",
}


@dataclass(frozen=True)
class Cluster:
    bootstrap: str
    password: str = ""


def start_walrus(walrus, servers):
    """Returns a cluster of three nodes, and a single node that requires SASL. They stop with the ExitStack."""
    data = BUILD / "data"
    shutil.rmtree(data, ignore_errors=True)
    data.mkdir(parents=True)

    def start(name, *flags, **environment):
        command = [*walrus, "node", "--data-dir", data / name, "--client-port", 0, "--raft-port", 0, "--kafka-port", 0]
        process, log = servers.enter_context(background([*command, *flags], name, ENVIRONMENT | environment))
        eventually(lambda: "stop it with" in log.read_text() or process.poll() is not None, True, timeout=120)
        assert process.poll() is None, f"{name} did not start:\n{log.read_text()}"
        return dict(re.findall(r"^\s+(kafka|raft)\s+(\S+:\d+)", log.read_text(), re.MULTILINE))

    nodes = [start("node1")]
    nodes += [start(f"node{n}", "--node-id", n, "--join", nodes[0]["raft"]) for n in (2, 3)]

    token = secrets.token_hex(32)
    entry = {"name": USER, "sha256": hashlib.sha256(token.encode()).hexdigest()}
    tokens = data / "tokens.json"
    tokens.write_text(json.dumps({"tokens": [entry | {"read": ["*"], "write": ["*"], "admin": ["*"]}]}))
    secured = start("secured", "--tokens", tokens, WALRUS_CLUSTER_SECRET=secrets.token_hex(32))
    return Cluster(",".join(node["kafka"] for node in nodes)), Cluster(secured["kafka"], token)
