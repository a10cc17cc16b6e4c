"""Reads the commands and settings from the manual page applications."""

import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[4] / "cmd/troupe/manual/applications.md"


def read():
    """Returns the code blocks of each section that adds a user, as {application: {language: text}}.

    A section also gets the blocks of the sections that it links to.
    """
    sections = {}
    for section in PAGE.read_text().split("\n## ")[1:]:
        title, text = section.split("\n", 1)
        sections[title.lower().replace(" ", "-")] = text
    applications = {}
    for name, text in sections.items():
        if "```sh\ntroupe user add " not in text:
            continue
        linked = "".join(sections[anchor] for anchor in re.findall(r"\]\(#(.+?)\)", text))
        blocks = applications[name] = {}
        for language, block in re.findall(r"^```(\w+)\n(.*?)^```$", linked + text, re.M | re.S):
            blocks[language] = blocks.get(language, "") + block
    return applications


def fill_in(text, addresses, user, password):
    """Replaces the placeholders that the page tells its reader to replace."""
    values = {"NAME": user, "PASSWORD": password}
    for number, address in enumerate(addresses, 1):
        values["zk%d" % number], values["2281"] = address.split(":")
    return re.sub(r"\w+", lambda word: values.get(word[0], word[0]), text)
