"""Installs the clients of versions.ini into the build directory, with each language's package manager."""

import configparser
import functools
import re
import shutil
import sys

from shell import BUILD, ROOT, SOURCES, run

VERSIONS = configparser.ConfigParser()
VERSIONS.optionxform = str
VERSIONS.read(SOURCES / "versions.ini")
KAFKA_VERSION = re.search(r"<kafka.version>(.+?)<", (ROOT / "pom.xml").read_text())[1]


class MissingTool(Exception):
    pass


def require(tool, purpose):
    if not shutil.which(tool):
        raise MissingTool(f"{purpose} needs '{tool}' on the PATH; install it, or name the clients to run")


def install(name, commands):
    """Runs the commands in a new directory, unless the same commands have succeeded there before."""
    directory = BUILD / name
    stamp = directory / "installed"
    if not (stamp.exists() and stamp.read_text() == str(commands)):
        print(f"installing {directory}", flush=True)
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        for command in commands:
            run(command, cwd=directory, timeout=900)
        stamp.write_text(str(commands))
    return directory


def pins(section, separator):
    return [name + separator + version for name, version in VERSIONS[section].items()]


def python(script):
    directory = install("python", [[sys.executable, "-m", "venv", "."], ["bin/pip", "install", *pins("pip", "==")]])
    return [directory / "bin/python", SOURCES / "drivers" / script]


def go(package):
    require("go", package)
    directory = install("go", [["go", "mod", "init", "drivers"], ["go", "get", *pins("go", "@")]])
    for source in ("driver", package):
        shutil.copytree(SOURCES / "drivers" / source, directory / source, dirs_exist_ok=True)
    run(["go", "build", "-mod=mod", "-buildvcs=false", "-o", "bin/", f"./{package}"], cwd=directory, timeout=900)
    return [directory / "bin" / package]


def node(script):
    require("npm", script)
    directory = install("node", [["npm", "install", "--prefix", ".", "--no-package-lock", *pins("npm", "@")]])
    return ["node", shutil.copy(SOURCES / "drivers" / script, directory)]


def kcat():
    """Uses the installed kcat, or unpacks Debian's packages, which needs no root."""
    version = VERSIONS["apt"]["kcat"]
    command = ["kcat"]
    if not shutil.which("kcat"):
        require("apt-get", "Without an installed kcat, the check")
        directory = install("kcat", [["apt-get", "download", f"kcat={version}-*", "librdkafka1", "libyajl2"],
                                     ["sh", "-c", 'for package in *.deb; do dpkg -x "$package" .; done']])
        libraries = next(directory.glob("usr/lib/*/librdkafka.so.1")).parent
        command = ["env", f"LD_LIBRARY_PATH={libraries}", directory / "usr/bin/kcat"]
    found = re.search(r"Version (\S+) .*(librdkafka \S+)", run([*command, "-V"]))
    if found[1] != version:
        raise MissingTool(f"expected kcat {version}, found {found[1]}; install it, or change versions.ini")
    return command, f"{version} ({found[2]})"


@functools.cache
def java():
    """Returns a java command that has Kafka's tools, Streams and Connect on its class path."""
    require("mvn", "Kafka's own tools")
    directory = install("kafka", [["mvn", "-B", "-q", "-f", SOURCES / "kafka/pom.xml", "dependency:copy-dependencies",
                                   f"-Dkafka.version={KAFKA_VERSION}", f"-DoutputDirectory={BUILD / 'kafka'}"]])
    return ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{directory}/*"]
