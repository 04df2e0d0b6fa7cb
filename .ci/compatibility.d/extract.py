"""Reads japicmp's report and the manual for .ci/compatibility.

  extract.py breaks REPORT              prints the incompatible changes of the XML report, by type and kind
  extract.py examples DOCS DIRECTORY    writes the manual's Java blocks to source files, as JavaExamplesTest does
"""
import re
import sys
from collections import defaultdict
from pathlib import Path
from xml.etree import ElementTree


def is_incompatible(element):
    return "false" in (element.get("binaryCompatible"), element.get("sourceCompatible"))


def member_name(element):
    """A constructor or method ends with its number of parameters, as in "/12" and "connect/2"."""
    if element.tag not in ("constructor", "method"):
        return element.get("name", element.tag)
    name = element.get("name") if element.tag == "method" else ""
    return f"{name}/{len(element.findall('parameters/parameter'))}"


def breaks(report):
    for api_type in filter(is_incompatible, ElementTree.parse(report).findall("classes/class")):
        name = api_type.get("fullyQualifiedName").rpartition(".")[2]
        members = defaultdict(list)
        for element in api_type.iter():
            for change in filter(is_incompatible, element.findall("compatibilityChanges/compatibilityChange")):
                members[change.get("type")].append(member_name(element))
        if not members:
            print(name, "is incompatible")
        for kind, names in members.items():
            print(name, kind, *sorted(names))


def java_blocks(text):
    return re.findall(r"```java\n(.*?)```", text, re.DOTALL)


def examples(docs, directory):
    """A block without a class becomes a method body, with the documented imports."""
    imports = java_blocks(Path(docs, "reference/java.md").read_text("utf-8").split("\n## Imports\n")[1])[0]
    blocks = [block for page in sorted(Path(docs).rglob("*.md")) for block in java_blocks(page.read_text("utf-8"))]
    blocks.remove(imports)
    for number, block in enumerate(blocks):
        if declared := re.search(r"^(?:public )?class (\w+)", block, re.MULTILINE):
            name, source = declared[1], block
        else:
            name = f"Snippet{number}"
            source = f"{imports}class {name} {{\nvoid run(LeaseFs fs) throws Exception {{\n{block}}}\n}}\n"
        Path(directory, name + ".java").write_text(source, "utf-8")


{"breaks": breaks, "examples": examples}[sys.argv[1]](*sys.argv[2:])
