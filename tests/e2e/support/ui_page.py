"""`etcdppctl ui` as a process, and the way of an operator through its page."""

import json
import os
import struct
import subprocess
import time
import urllib.parse
import urllib.request
from pathlib import Path

from member import ENV, check, check_equal

PATIENCE_SECONDS = 120


class Ui:
    """Use it in a `with`."""

    def __init__(self, ctl, *arguments, env=ENV):
        command = [ctl, "ui", *map(str, arguments)]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=env)
        self.url = self.process.stdout.readline().strip()
        if not self.url:
            raise RuntimeError(f"{command} has ended: {self.process.stderr.read()}")
        self.origin, self.token = self.url.split("/?token=")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate(timeout=PATIENCE_SECONDS)

    def ask_once(self, what, **parameters):
        query = urllib.parse.urlencode(parameters | {"token": self.token})
        with urllib.request.urlopen(f"{self.origin}/api/{what}?{query}", timeout=PATIENCE_SECONDS) as response:
            return json.load(response)

    def ask(self, what, **parameters):
        """The answer that the page gets in the end."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while "pending" in (answer := self.ask_once(what, **parameters)) and time.monotonic() < deadline:
            time.sleep(0.02)
        return answer


def dump(ctl, program, *arguments):
    """The lines in JSON of mvccdump or waldump, which are beside etcdppctl."""
    command = [Path(ctl).with_name(program), *map(str, arguments), "-o", "json"]
    return [json.loads(line) for line in subprocess.run(command, capture_output=True, check=False).stdout.splitlines()]


def settle(browser):
    """Waits until the page has drawn its answers."""
    browser.evaluate("new Promise(drawn => requestAnimationFrame(() => setTimeout(drawn)))")
    browser.wait_for("document.querySelector('main > :not(noscript)') && !document.querySelector('[aria-busy]')")


def visit(browser, url):
    browser.open(url)
    settle(browser)


def follow(browser, selector, text=""):
    browser.click(selector, text)
    settle(browser)


def shows(browser, selector, text):
    found = f"[...document.querySelectorAll({json.dumps(selector)})]"
    browser.wait_for(f"{found}.some(each => each.textContent.includes({json.dumps(text)}))")


def sizes(browser, selector):
    """The exact numbers behind the sizes in the first element that the selector finds."""
    found = f"document.querySelector({json.dumps(selector)}).querySelectorAll('data')"
    return browser.evaluate(f"[...{found}].map(each => Number(each.value))")


def picture(browser, name):
    """If SCREENSHOTS names a folder, it gets the page in light and in dark."""
    for scheme in ("dark", "light") if "SCREENSHOTS" in os.environ else ():
        browser.prefer(scheme)
        browser.wait_for(f"document.documentElement.classList.contains('dark') === {json.dumps(scheme == 'dark')}")
        browser.screenshot(Path(os.environ["SCREENSHOTS"], f"{name}.{scheme}.png"))


def find_largest_resource(browser, ctl, database, expected):
    """`database` has what the page shows."""
    follow(browser, ".tabs a", "Space")
    stats = dump(ctl, "mvccdump", "stats", database)[0]
    largest = stats["prefixes"][0]
    check_equal("the largest resource comes first", browser.texts("tbody a")[0], expected)
    check_equal("mvccdump has the same one", largest["prefix"], f"/registry/{expected}/")
    check_equal("and the same sizes", sizes(browser, "tbody tr"), [largest["bytes"], largest["live_bytes"]])
    totals = [stats["bytes"], stats["live_bytes"], stats["garbage_bytes"]]
    check_equal("and the same totals", sizes(browser, ".figures"), totals)
    check("the treemap has it", expected in browser.texts(".treemap .group b"))
    picture(browser, "space")


def find_changed_field(browser):
    """The Deployment shop/web was scaled from 2 to 5 at last."""
    follow(browser, ".tabs a", "Keys")
    for step in ("/", "deployments/", "web"):
        follow(browser, "[data-row]", step)
    check("the object is YAML", "kind: Deployment\n" in browser.texts(".value")[0])
    changes = browser.texts(".change")
    check("the page shows the changed field", "spec.replicas2\n5\n" in changes, changes)
    picture(browser, "key")


def find_deleted_key(browser, name):
    """Uses only the keyboard, and returns the command that brings the key back."""
    follow(browser, ".tabs a", "Keys")
    browser.evaluate("document.querySelector('.choices a').focus()")
    browser.press("Tab", "Enter")
    shows(browser, ".total", "deleted key")
    browser.press("/", *name)
    shows(browser, ".total", "1 deleted key at")
    browser.press("ArrowDown", "Enter")
    shows(browser, ".detail", "Deleted at revision")
    picture(browser, "deleted")
    return browser.texts(".detail .command code")[0]


def find_stopped_member(browser, name):
    follow(browser, ".tabs a", "Cluster")
    shows(browser, ".member.bad h3", name)
    shows(browser, ".findings .notice.bad", name)
    shows(browser, ".findings .notice.bad", "Runbook: docs/")
    check_equal("only the stopped member is marked", browser.texts(".member.bad .badge"), ["no answer"])
    picture(browser, "stopped")


def flip_byte(segment, wanted):
    """Changes one bit of the first `wanted` in a segment, and returns the offset of its frame."""
    with open(segment, "r+b") as file:
        data = file.read(32 << 20)
        at = data.index(wanted)
        file.seek(at)
        file.write(bytes([data[at] ^ 1]))
    start = end = 0
    while end <= at:
        length = struct.unpack_from("<Q", data, end)[0] & (1 << 56) - 1
        start, end = end, end + 8 + (length + 7) // 8 * 8
    return start


def find_flipped_byte(browser, ctl, directory, offset):
    follow(browser, ".tabs a", "Log")
    follow(browser, ".cards .track .pin.damage")
    frame = next(each for each in dump(ctl, "waldump", "--frames", directory) if each.get("offset") == offset)
    check_equal("waldump finds the flipped byte", frame["verdict"], "crc-mismatch")
    check("the page is at its frame", f"byte {offset:,} of" in browser.texts(".detail")[0], browser.texts(".detail"))
    digits = [text.replace(" ", "") for text in browser.texts(".bytes code")]
    wanted = [frame["word"][:2], frame["word"][2:], frame["crc"], frame["computed-crc"]]
    check_equal("it has the length word and the checksums of waldump", digits, wanted)
    meanings = [f"padding: {frame['padding']}", f"56-bit length: {frame['length']:,}"]
    check_equal("and their meaning", browser.texts(".bytes span")[:2], meanings)
    picture(browser, "damage")
