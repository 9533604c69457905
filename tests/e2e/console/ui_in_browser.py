#!/usr/bin/env python3
"""Headless Chromium uses the page and the report of `etcdppctl ui`.

usage: ui_in_browser.py <etcdppctl> <etcdppd>
"""

import base64
import json
import subprocess
import sys
import time
from pathlib import Path

import kubernetes_values
import ui_page
from browser import Browser
from member import ENV, check, check_equal, end
from members import Members
from ui_page import Ui, follow, picture, shows, visit

CTL, SERVER = sys.argv[1:3]
MARKUP = """</script><img src=x onerror="document.title='hacked'"><b>'&amp;{{answers}}<!--"""
MEGABYTE = "<i>a megabyte</i>" * 61_000
# The key, how the page shows it, the value, and how the page shows that.
ODD = [
    (f"/odd/{MARKUP}".encode(), f"/odd/{MARKUP}", f"VALUE{MARKUP}".encode(), f"VALUE{MARKUP}"),
    (b"/odd/\xff\x00\\x41\n", r"/odd/\xff\x00\\x41\x0a", b"VALUE\xc3(\x1b[2J", r"VALUE\xc3(\x1b[2J"),
    ("/odd/ä \u202e#?%+&".encode(), r"/odd/ä \xe2\x80\xae#?%+&", "VALUE ä\n\\".encode(), "VALUE ä\n\\"),
    (b"/odd/long value", "/odd/long value", f"VALUE{MEGABYTE}".encode(), f"VALUE{MEGABYTE}"),
    (b"/odd/" + b"<k>" * 340_000, "/odd/" + "<k>" * 340_000, b"VALUE", "VALUE"),
]


def put(member, key, value, **more):
    key, value = (base64.b64encode(it.encode() if isinstance(it, str) else it).decode() for it in (key, value))
    assert "header" in (answer := member.call("/v3/kv/put", {"key": key, "value": value} | more)), answer


def put_objects(member):
    for replicas in (1, 2, 5):
        put(member, "/registry/deployments/shop/web", kubernetes_values.deployment(replicas))
    for space, name in (("shop", "a"), ("shop", "b"), ("shop", "a"), ("billing", "a"), ("shop", "feature-flags")):
        config = {"apiVersion": "v1", "kind": "ConfigMap", "data": {"text": "settings " * 100}}
        put(member, f"/registry/configmaps/{space}/{name}", json.dumps(config))
    put(member, "/registry/namespaces/shop", kubernetes_values.namespace())
    put(member, "compact_rev_key", "1", lease=member.call("/v3/lease/grant", {"TTL": 3600, "ID": 171})["ID"])
    member.ctl("del", "/registry/configmaps/shop/feature-flags")


def catch_up(cluster):
    """The page may get its snapshot from any member. A linearizable read makes each apply all writes."""
    check_equal("all members answer", cluster.run(CTL, "endpoint", "health", "--command-timeout=60s")[0], 0)


def stays_text(browser, where):
    foreign = browser.evaluate("document.querySelectorAll('img, k, main script, pre i, td b').length")
    check(
        f"{where}: no key or value has become markup", foreign == 0 and browser.evaluate("document.title") != "hacked"
    )


def check_odd_keys(browser, ui):
    for _, key, _, value in ODD:
        visit(browser, ui.url + "#keys?prefix=/odd/&search=" + "%3Cimg" * ("<img" in key))
        follow(browser, "[data-row]", key[5:40])
        browser.evaluate("document.querySelectorAll('.long button').forEach(each => each.click())")
        check(f"{key[:20]}: the key is text", browser.texts(".key pre") == [key], browser.texts(".key pre"))
        check(f"{key[:20]}: the value is text", browser.texts(".value pre") == [value], browser.texts(".value pre"))
        stays_text(browser, key[:20])
    visit(browser, ui.url + "#space?prefix=/odd/")
    check("the space has the key as text", r"\xff\x00\\x41\x0a" in browser.texts("tbody a"), browser.texts("tbody a"))
    stays_text(browser, "space")


def check_difference(browser, ui, cluster):
    lines = [f"setting_{n}: same\n" for n in range(40)]
    many = [f"{n}\n" for n in range(30_000)]
    for key, values in {
        "/text/few": (
            ["first: 1\n", *lines, "gone\n", "end"],
            ["first: 2\n", *lines[:20], "new\n", *lines[20:], "end"],
        ),
        "/text/moved": (many, many[::-1]),
    }.items():
        for value in values:
            put(cluster.all["m1"], key, "".join(value))
    catch_up(cluster)
    follow(browser, "button", "Read again")
    visit(browser, ui.url + "#keys?key=/text/few")
    check_equal("only removed lines are marked so", browser.texts("del"), ["first: 1\n", "gone\n"])
    check_equal("only added lines are marked so", browser.texts("ins"), ["first: 2\n", "new\n"])
    picture(browser, "lines")
    follow(browser, ".equal button", "14 equal lines")
    check("a click shows the equal lines", "".join(lines[:20]) in browser.texts(".equal"), browser.texts(".equal"))
    visit(browser, ui.url + "#keys?key=/text/moved")
    shows(browser, ".change", "Too many lines have moved")


def check_deleted_prefix(browser, ui, cluster):
    first = cluster.all["m1"]
    put(first, "/shop/item-old", "VALUE")
    first.ctl("del", "/shop/item-old")
    for number in range(5):
        put(first, f"/shop/item-{number}", "VALUE")
    first.ctl("del", "/shop/item-4")
    first.ctl("del", "--prefix", "/shop/")
    put(first, "/shop/lock", "VALUE")
    catch_up(cluster)
    follow(browser, "button", "Read again")
    visit(browser, ui.url + "#keys?list=deleted&prefix=/shop/")
    shows(browser, ".notice", "The prefix /shop/ was deleted")
    picture(browser, "prefix")
    check_equal("only the key that was deleted earlier has a command of its own", len(browser.texts(".undo")), 1)
    check_equal("the prefix has one", [cluster.paste(it)[0] for it in browser.texts(".notice .command code")], [0])
    keys = first.ctl("get", "--prefix", "/shop/", "--keys-only")[1].split()
    check_equal("which brings its keys back", keys, [*(f"/shop/item-{n}" for n in range(5)), "/shop/lock"])


def check_gap_in_plots(browser, ui):
    """Nobody asks for the readings while another page is open."""
    lines = "document.querySelector('.plot .line')?.getAttribute('d')?.split('M').length - 1"
    visit(browser, ui.url)
    browser.wait_for(f"{lines} >= 1")
    browser.open("about:blank")
    time.sleep(7)  # a pause counts from 5 s on
    visit(browser, ui.url)
    browser.wait_for(f"{lines} >= 2")
    picture(browser, "gap")


def check_cluster(browser, cluster):
    first, saved = cluster.all["m1"], Path(cluster.folder, "saved.db")
    with Ui(CTL, "--endpoints", ",".join(cluster.endpoints)) as ui:
        visit(browser, ui.url)
        shows(browser, ".findings", "No problem was found.")
        check_equal("the roles", sorted(browser.texts(".member .badge")), ["follower", "follower", "leader"])
        for key, text in (("2", "There are no keys"), ("3", "nothing takes space"), ("4", "There is no log")):
            browser.press(key)
            shows(browser, ".empty", text)
            picture(browser, f"empty-{key}")

        put_objects(first)
        catch_up(cluster)
        first.ctl("snapshot", "save", saved)
        ui_page.find_largest_resource(browser, CTL, saved, "configmaps")
        follow(browser, ".choices a", "By namespace")
        check_equal("the namespaces", browser.texts("tbody a"), ["shop", "billing", "(no namespace)"])
        ui_page.find_changed_field(browser)
        follow(browser, ".timeline .dot")
        check("a dot shows an old value", "replicas: 1\n" in browser.texts(".value")[0])
        check_equal("its command works", cluster.paste(browser.texts(".detail .command code")[0])[0], 0)
        check("and puts that value back", "replicas: 1\n" in first.ctl("get", "/registry/dep", "--prefix", "-wyaml")[1])
        check_equal("the undelete works", cluster.paste(ui_page.find_deleted_key(browser, "feature-flags"))[0], 0)
        catch_up(cluster)
        follow(browser, "button", "Read again")
        shows(browser, ".timeline", "generation 2")
        visit(browser, ui.url + "#keys?key=compact_rev_key")
        shows(browser, ".lease", "Lease ab was granted for 3,600 s, and has")
        visit(browser, ui.url + "#keys?rev=999")
        shows(browser, ".list .notice.bad", "Revision 999 is above the newest one")

        for key, _, value, _ in ODD:
            put(first, key, value)
        catch_up(cluster)
        follow(browser, "button", "Read again")
        check_odd_keys(browser, ui)
        check_difference(browser, ui, cluster)
        check_deleted_prefix(browser, ui, cluster)
        check_gap_in_plots(browser, ui)

        cluster.all["m3"].end()
        ui_page.find_stopped_member(browser, "m3")
        for name in ("m1", "m2"):
            cluster.all[name].end()
        browser.wait_for("document.querySelector('.findings .bad') && !document.querySelector('.plot')")
        picture(browser, "no-cluster")
        check("it fetches nothing else", all(url.startswith((ui.origin, "data:,")) for url in browser.requests))
        browser.open("about:blank")


def each_view_warns(browser):
    for view in browser.texts(".tabs a"):
        follow(browser, ".tabs a", view)
        shows(browser, ".verdicts .notice.bad", "m2.etcd: a start would re")
        check_equal(f"{view} has the sound ones too", len(browser.texts(".verdicts .notice.good")), 2)
        picture(browser, f"verdict-{view}")


def check_files(browser, folder):
    directories = [folder / f"m{n}.etcd" for n in (1, 2, 3)]
    offset = ui_page.flip_byte(next((directories[1] / "member/wal").glob("*.wal")), b"example/web")
    with Ui(CTL, *directories) as ui:
        visit(browser, ui.url)
        verdicts = browser.texts(".path .headline")
        check_equal("the overview has the damage", [it for it in verdicts if "damaged" in it], ["The log is damaged."])
        each_view_warns(browser)
        ui_page.find_flipped_byte(browser, CTL, directories[1], offset)
        entry = ui_page.dump(CTL, "waldump", "--key", f"/odd/{MARKUP}", directories[0])[0]["payload"]["index"]
        visit(browser, f"{ui.url}#log?index={entry}")
        check("the request is text", "VALUE</script><img" in browser.texts(".detail pre")[0])
        stays_text(browser, "log")
        picture(browser, "frame")

    report = folder / "report.html"
    subprocess.run([CTL, "ui", *directories, "--report", report], env=ENV, check=True)
    check("the report has no value", not any(it in report.read_text() for it in ("VALUE", "settings", b"VALUE".hex())))
    browser.requests.clear()
    visit(browser, report.as_uri())
    check_equal("it has three views", browser.texts(".tabs a"), ["Overview", "Space", "Log"])
    check_equal("and the same verdicts", browser.texts(".path .headline"), verdicts)
    each_view_warns(browser)
    ui_page.find_flipped_byte(browser, CTL, directories[1], offset)
    follow(browser, ".tabs a", "Space")
    follow(browser, ".choices a", "By prefix")
    follow(browser, ".treemap .tile", "odd/")
    check("it has the keys as text", any("<k><k>" in it for it in browser.texts("tbody a")), browser.texts("tbody a"))
    follow(browser, "tbody a", "</")
    check_equal("also those with markup", browser.texts("tbody a"), [MARKUP.removeprefix("</")])
    stays_text(browser, "report")
    check_equal("it fetches nothing", [it for it in browser.requests if it != "data:,"], [report.as_uri()])


def main():
    with Browser() as browser, Members(CTL, SERVER) as cluster:
        check_cluster(browser, cluster)
        check_files(browser, Path(cluster.folder))
        check_equal("the browser has no errors", browser.errors, [])
    end()


main()
