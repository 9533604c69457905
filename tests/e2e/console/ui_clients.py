#!/usr/bin/env python3
"""Headless Chromium finds the heavy clients in the view Clients of `etcdppctl ui`, and in its report.

usage: ui_clients.py <etcdppctl> <etcdppd>
"""

import sys
from pathlib import Path

from browser import Browser
from member import check, check_equal, encoded, end
from members import Members
from named_clients import NamedClient, prefix_range
from ui_page import Ui, follow, picture, shows, visit

CTL, SERVER = sys.argv[1:3]
MARKUP = """</script><img src=x onerror="document.title='hacked'">"""


def card(title):
    return f'section[aria-label^="{title}"] tbody tr'


def stays_text(browser):
    shows(browser, card("Holders"), MARKUP)
    shows(browser, card("Watchers"), f"/{MARKUP}\\x1b/")
    check("a client's text stays text", not browser.texts("img") and browser.evaluate("document.title") != "hacked")


def check_view(browser, cluster):
    member = cluster.all["m1"]
    for n in range(10):
        member.call("/v3/kv/put", {"key": encoded(f"/reports/day-{n}"), "value": encoded("v" * 5000)})
        member.call("/v3/lease/grant", {"TTL": 3600})
    with (
        NamedClient(member, "127.0.0.77", "reports/2.1").repeat("kv/range", prefix_range("/reports/"), 0.05) as reader,
        NamedClient(member, "127.0.0.78", "scheduler/0.9").repeat("kv/put", {"key": encoded("/jobs/1")}, 0.1) as writer,
        NamedClient(member, "127.0.0.79", "worker/1.4").watch("/jobs/", 3) as watcher,
        NamedClient(member, "127.0.0.80", MARKUP).watch(f"/{MARKUP}\x1b/", 25),
        Ui(CTL, "--endpoints", cluster.endpoints[0]) as ui,
    ):
        visit(browser, ui.url)
        browser.press("5")
        shows(browser, card("Busiest clients") + ":first-child", f"{reader.address}reports/2.1")
        shows(browser, card("Reads"), f"/reports/100 % {reader.address}")
        shows(browser, card("Writes"), f"/jobs/100 % {writer.address}")
        shows(browser, card("Events"), f"/jobs/100 % {watcher.address}")
        shows(browser, card("Holders") + " td:last-child", "10")
        stays_text(browser)
        picture(browser, "clients")
        browser.resize(600, 900)
        check("a narrow window does not scroll sideways", browser.evaluate("document.body.scrollWidth <= innerWidth"))
        picture(browser, "clients-narrow")
        browser.resize(1280, 1100)
        follow(browser, "button", "Pause")
        shows(browser, "button", "Resume")
        visit(browser, browser.wait_for("document.querySelector('[data-focus=\"Reads/reports/\"]')?.href"))
        shows(browser, "[data-row]", "day-9")

        report = Path(cluster.folder, "report.html")
        check_equal("the report is written", cluster.run(CTL, "ui", "--report", str(report))[0], 0)
        visit(browser, report.as_uri() + "#clients")
        stays_text(browser)


def check_without_right(browser, cluster):
    for line in ("user add root:pw", "user add ann:pw", "auth enable"):
        check_equal(line, cluster.run(CTL, *line.split())[0], 0)
    with Ui(CTL, "--endpoints", cluster.endpoints[0], "--user=ann:pw") as ui:
        visit(browser, ui.url + "#clients")
        shows(browser, ".empty", "only the role root")
        picture(browser, "clients-denied")
        browser.open("about:blank")


def main():
    with Browser(height=1100) as browser, Members(CTL, SERVER, 1, {"--bcrypt-cost": "4"}) as cluster:
        check_view(browser, cluster)
        check_without_right(browser, cluster)
        check_equal("the browser has no errors", browser.errors, [])
    end()


main()
