"""Finds the files that can change the result of each check of .ci/run.

    python3 .ci/inputs.py CHECK...              prints "CHECK PART KEY" for each part of each check
    python3 .ci/inputs.py --files CHECK [PART]  prints the files of one part

A key is a checksum of a part's files. A check that is not listed here has no parts, and always runs.

A Java file uses the classes of its package that it names, and those that it names in full, also in a string. A test
also uses the commands that its strings name. A class that is found in any other way must be named by a resource, or be
listed with the check. A script's check lists the commands that it is about, and not those with which it only sets up.
"""

import hashlib
import os
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

Parts = Iterator[tuple[str, set[str]]]

os.chdir(Path(__file__).resolve().parent.parent)
LISTED = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], text=True)
FILES = {name for name in LISTED.split("\0") if os.path.isfile(name)}


@cache
def matching(*patterns: str) -> frozenset[str]:
    """Returns the files whose whole path matches one of these regular expressions. Each must match some file."""
    found = [{name for name in FILES if re.fullmatch(pattern, name)} for pattern in patterns]
    for pattern, names in zip(patterns, found):
        if not names:
            sys.exit(f".ci/inputs.py: no file matches '{pattern}'; correct that pattern")
    return frozenset().union(*found)


@cache
def text(name: str) -> str:
    return Path(name).read_text(errors="replace")


# --- which Java files a file uses ---

JAVA = matching(r".*/src/\w+/java/.*\.java")
MAIN_CLASS = "cluster/src/main/java/io/leasefs/cluster/LeaseFsMain.java"
STRING = re.compile(r'""".*?"""|"(?:\\.|[^"\\\n])*"', re.S)


def package_of(name: str) -> str:
    return name.split("/java/")[1].rpartition("/")[0].replace("/", ".")


CLASSES = defaultdict(set)
COMMANDS = defaultdict(set)
for source in JAVA:
    stem = Path(source).stem
    CLASSES[f"{package_of(source)}.{stem}"].add(source)
    if stem.endswith("Command") and "/src/main/" in source:
        COMMANDS[stem.removesuffix("Command").lower()].add(source)
COMMANDS["help"] = set().union(*COMMANDS.values())


@cache
def used_by(name: str) -> set[str]:
    named = set(re.findall(r"io\.leasefs\.[a-z0-9.]+[A-Z]\w*", text(name)))
    if name == MAIN_CLASS:  # It loads only the command that is run.
        named = {full for full in named if not full.endswith("Command")}
    if name in JAVA:
        package = package_of(name)
        named.update(f"{package}.{word}" for word in {"package-info", *re.findall(r"\b[A-Z]\w*", text(name))})
    strings = STRING.findall(text(name)) if name in JAVA and "/src/test/" in name else []
    words = set(re.findall(r"(?<![-\w/.])[a-z][a-z0-9]*(?![-\w/=])", " ".join(strings)))
    return set().union(*(CLASSES.get(full, ()) for full in named), *(COMMANDS.get(word, ()) for word in words))


def closure(roots: Iterable[str]) -> set[str]:
    """Returns these files and all Java files that they use, directly or not."""
    found = set(roots)
    unread = list(found)
    while unread:
        new = used_by(unread.pop()) - found
        found |= new
        unread += new
    return found


# --- the checks ---

BUILD = matching(r"(.*/)?pom\.xml", r"\.mvn/.*")
MANUAL = matching(r".*\.md", "docs/.*", "site/.*")
# Launchers, settings, schemas, resources, test data and the like.
NOT_JAVA = FILES - JAVA - MANUAL - matching(r"\.ci/.*", "simulator/src/test/.*", "simulator/model/.*")
# The servers, and what every command shares.
PROGRAM = {MAIN_CLASS} | matching(r".*/(Mini|Mount|S3)Command\.java", r".*/src/main/resources/.*(/services/.*|\.xml)")
SIMULATED = "(common|client|mirror|server|master|chunkserver|simulator|simulator/disk)"


def running(*patterns: str) -> set[str]:
    """Returns the inputs of a check that runs the program from these scripts, pages and classes."""
    return closure(PROGRAM | matching(*patterns)) | NOT_JAVA


def modules() -> dict[str, set[str]]:
    sources = defaultdict(set)
    for name in JAVA:
        sources[name.split("/src/")[0]].add(name)
    return sources


def format_parts() -> Parts:
    for module, sources in modules().items():
        yield module, sources | BUILD


def lint_parts() -> Parts:
    for module, sources in modules().items():
        yield module, closure(sources) | BUILD | matching(r".*\.proto")


def slow_test_parts() -> Parts:
    for module, sources in modules().items():
        if module == "simulator":  # The check "simulations" runs these.
            continue
        program = PROGRAM if module == "cluster" else {name for name in sources if "/src/main/" in name}
        for test in sources:
            if re.search(r"/src/test/.*(Test|IT)\.java", test):
                test_code = " ".join(text(name) for name in closure([test]) if "/src/test/" in name)
                if 'Tag("slow")' in test_code:
                    pages = MANUAL if re.search(r'\.md"|"(\.\./)?docs', test_code) else set()
                    yield test.split("/java/")[1], closure({test} | program) | NOT_JAVA | pages


def planted_parts() -> Parts:
    """A bug depends on the classes that it changes, and on its scenario or else on the simulator."""
    planting = matching(r"simulator/src/test/java/.*/(PlantedBug\w*|Trial|HotSwap)\.java") | BUILD
    for bug in matching(r"simulator/src/test/planted/.*\.bug"):
        named = set().union(*(CLASSES[full] for full in re.findall(r"(?m)^(?:in|scenario): ([\w.]+)", text(bug))))
        search = set() if re.search("(?m)^scenario:", text(bug)) else matching("simulator/src/main/.*")
        yield Path(bug).stem, {bug} | named | search | planting


IN_PARTS = {"format": format_parts, "lint": lint_parts, "slow_tests": slow_test_parts, "planted_bugs": planted_parts}
WHOLE = {
    "scripts": lambda: FILES - JAVA - matching(r".*\.md"),
    "chart": lambda: BUILD | matching(r"\.ci/chart-check", "deploy/helm/.*"),
    "compatibility": lambda: BUILD
    | matching(r"\.ci/(compatibility|release).*", "(proto|common|client|server|testkit|hadoop)/src/(main|shaded)/.*"),
    "readme": lambda: running(r".*/ReadmeIT\.java", ".*/src/main/java/.*", r"README\.md|docs/using/tutorial\.md"),
    "torture": lambda: running(commands("Torture")),
    "torture_masters": lambda: running(commands("Torture")),
    "fuzz": lambda: NOT_JAVA | closure(matching(r"\.ci/fuzz", r".*/(FuzzDriver|\w+FuzzTarget)\.java")),
    "simulations": lambda: BUILD
    | matching(f"(proto|{SIMULATED})/src/main/.*", "simulator/src/test/.*", r"(ARCHITECTURE|.*/protocol)\.md"),
    "storm": lambda: running(commands("Simulate")),
    "model": lambda: matching("simulator/model/.*"),
    "long_model": lambda: matching("simulator/model/.*"),
    "mount": lambda: running(r"\.ci/mount-check"),
    "client_example": lambda: running(r"\.ci/client-example", r"docs/using/client-api\.md", "client/src/main/.*"),
    "console": lambda: running(r"\.ci/console-check", r"docs/images/console\.png"),
    "site": lambda: MANUAL | linked_from(MANUAL) | matching(r"\.ci/site-check", "console/src/test/js/.*"),
    "s3": lambda: running(r"\.ci/s3-check", r"docs/using/s3\.md"),
    "links": lambda: running(r"\.ci/links-check", commands("Put|Get|Bench")),
    "reflink": lambda: running(r"\.ci/reflink-check"),
    "released_client": lambda: running(
        r"\.ci/(release.*|loaded-cluster\.sh)", r".*/UpgradeLoad\.java", commands("Upgrade")
    ),
    "containers": lambda: running(
        r"\.ci/(compose-check|docker-engine|base-image|compiled-image|debian-root)",
        r"README\.md|docs/operating/docker\.md",
        commands("Certs"),
    )
    | matching(r".*/src/test/java/.*/containers/.*"),
    "package": lambda: running(r"\.ci/(package-check|debian-.*)", commands("Init")),
}


def commands(names: str) -> str:
    return rf".*/({names})Command\.java"


def linked_from(pages: Iterable[str]) -> set[str]:
    links = ((page, target) for page in pages for target in re.findall(r"\]\(([^)#]+)", text(page)))
    return FILES & {os.path.normpath(Path(page).parent / target) for page, target in links}


def parts_of(check: str) -> Parts:
    if check in IN_PARTS:
        yield from IN_PARTS[check]()
    elif check in WHOLE:
        yield "all", WHOLE[check]()


@cache
def fingerprint(name: str) -> str:
    return f"{name} {os.access(name, os.X_OK)} {hashlib.sha256(Path(name).read_bytes()).hexdigest()}\n"


def main(arguments: list[str]) -> None:
    if arguments[:1] == ["--files"]:
        check, part = [*arguments[1:], "all"][:2]
        files = dict(parts_of(check)).get(part) or sys.exit(f".ci/inputs.py: '{check}' has no part '{part}'")
        print(*sorted(files), sep="\n")
        return
    for check in arguments:
        for part, files in sorted(parts_of(check)):
            described = f"{check} {part}\n" + "".join(map(fingerprint, sorted(files)))
            print(check, part, hashlib.sha256(described.encode()).hexdigest())


if __name__ == "__main__":
    main(sys.argv[1:])
