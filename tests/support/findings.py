"""The `findings` of a command's JSON, or of one of its rows."""


def problems_in(document):
    """Those that fail the command."""
    return [one for one in document["findings"] if one["severity"] != "warning"]


def warnings_in(document):
    return [one for one in document["findings"] if one["severity"] == "warning"]


def codes_of(findings):
    return [one["code"] for one in findings]


def full_text(findings):
    """A line for each, with its subjects, its message and its remedy."""
    return "\n".join(f"{', '.join(one['subjects'])}: {one['message']}. {one['remedy']}" for one in findings)
