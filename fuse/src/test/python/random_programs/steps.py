"""The steps of a program, and their form as text: one line each, such as pread(fd=1, offset=0, length=9)."""

import ast
from typing import Any, NamedTuple

# The processes of a program. "user" has no privileges. "remote" uses the second mount, and the others the first.
LOCAL_PROCESSES = ("root1", "root2", "user")
REMOTE = "remote"
# The same account as "user", on the second mount. It takes part only in racing creations.
REMOTE_USER = "remote_user"
PROCESSES = (*LOCAL_PROCESSES, REMOTE, REMOTE_USER)
USER_ID, USER_GROUP, USER_SECOND_GROUP = 1234, 5678, 5679


class Step(NamedTuple):
    """A call names either its process, or a descriptor or mapping by a number that is unique in the program."""

    name: str
    arguments: dict[str, Any]

    def __str__(self) -> str:
        return f"{self.name}({', '.join(f'{key}={value!r}' for key, value in self.arguments.items())})"


def step(name: str, /, **arguments: Any) -> Step:
    return Step(name, arguments)


def parse(text: str) -> list[Step]:
    steps = []
    for number, line in enumerate(text.splitlines(), 1):
        if line.strip() and not line.strip().startswith("#"):
            try:
                call = ast.parse(line.strip(), mode="eval").body
                steps.append(Step(call.func.id, {word.arg: ast.literal_eval(word.value) for word in call.keywords}))
            except (SyntaxError, AttributeError, ValueError):
                raise ValueError(f"line {number} is not a step such as close(fd=1): {line!r}") from None
    return steps
