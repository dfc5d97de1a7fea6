"""A page as a browser shows it: chromium without a window, which runs the page's script under the page's own policy."""

import html.parser
import os
import shutil
import subprocess
import unittest

from tests.support.process import temporary_directory

_TIMEOUT = 120  # seconds; a busy machine starts it slowly


class Shown(html.parser.HTMLParser):
    """What stands on a page: `title`, `headline`, the whole `text`, and `values`: (term, description) of each list."""

    def __init__(self, document):
        super().__init__()
        self.title = self.headline = self.text = ""
        self.values = []
        self.names = []  # of elements
        self._open = []
        self.feed(document)

    def handle_starttag(self, name, attributes):
        self.names.append(name)
        if name in ("title", "h1", "dt", "dd", "script", "style"):
            self._open.append(name)
        if name == "dt":
            self.values.append(("", ""))

    def handle_endtag(self, name):
        if self._open and self._open[-1] == name:
            self._open.pop()

    def handle_data(self, data):
        inside = self._open[-1] if self._open else ""
        if inside in ("script", "style"):
            return
        if inside == "title":
            self.title += data
            return
        self.text += data
        if inside == "h1":
            self.headline += data
        if inside in ("dt", "dd"):
            term, description = self.values[-1]
            self.values[-1] = (term + data, description) if inside == "dt" else (term, description + data)


def show(url, seconds=2, width=1280):
    """The page as it is so long after it was opened; skips the test where there is no chromium."""
    program = shutil.which("chromium") or shutil.which("google-chrome")
    if program is None:
        raise unittest.SkipTest("chromium is not installed")
    command = [program, "--headless=new", "--disable-gpu", "--no-first-run", "--disable-background-networking",
               f"--user-data-dir={temporary_directory('browser-')}"]
    if os.geteuid() == 0:
        command.append("--no-sandbox")  # it refuses to run as root with it
    # The page's seconds: they stand still while it waits for an answer, and pass at once while it waits for nothing.
    command += [f"--virtual-time-budget={seconds * 1000}", f"--window-size={width},900", "--dump-dom", url]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=_TIMEOUT)
    return Shown(done.stdout)
