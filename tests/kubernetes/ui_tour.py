"""Headless Chromium finds five things in `etcdppctl ui`, on the data of a real API server."""

import json
import shlex

import ui_page
from browser import Browser, find_chromium
from control_plane import ApiServer
from member import check, check_equal
from processes import say
from three_members import NAMES, Members


def fill(api):
    for name, maps in (("shop", 6), ("billing", 3), ("monitoring", 2)):
        api.request("/api/v1/namespaces", {"metadata": {"name": name}}).close()
        for number in range(maps):
            body = {"metadata": {"name": f"settings-{number}"}, "data": {"text": "a line of settings\n" * 600}}
            api.request(f"/api/v1/namespaces/{name}/configmaps", body).close()
    for words in (
        "create secret generic database --from-literal=password=hunter2",
        "create deployment web --image=example/web:1.2 --replicas=1",
        "set image deployment/web web=example/web:1.3",
        "scale deployment/web --replicas=2",
        "scale deployment/web --replicas=5",
        "label configmaps --all tier=front",
        "create configmap feature-flags --from-literal=checkout=on",
        "delete configmap feature-flags",
    ):
        api.kubectl("--namespace", "shop", *words.split())


def run(lab):
    find_chromium()
    ctl = lab.programs["etcdppctl"]
    members = Members(lab, "etcdppd", {name: {} for name in NAMES})
    api = ApiServer(lab, members, {"etcd-compaction-interval": 0})
    fill(api)
    browser = lab.cleanup.enter_context(Browser())

    say("Looking at the cluster.")
    with ui_page.Ui(ctl, "--endpoints", members.urls()) as ui:
        ui_page.visit(browser, ui.url)
        ui_page.shows(browser, ".findings", "No problem was found.")
        browser.wait_for("[...document.querySelectorAll('.plot .line')][0].getAttribute('d').split('C').length > 8")
        ui_page.picture(browser, "cluster")
        ui_page.find_changed_field(browser)
        command = ui_page.find_deleted_key(browser, "feature-flags")
        lab.run("etcdppctl", *shlex.split(command)[1:])
        flags = json.loads(api.kubectl("--namespace", "shop", "get", "configmap", "feature-flags", "-ojson"))
        check_equal("the command of the page brings the object back", flags["data"], {"checkout": "on"})
        ui_page.visit(browser, ui.url + "#keys?key=/registry/secrets/shop/database")
        check("the Secret is starred", "password: '***'" in browser.texts(".value")[0], browser.texts(".value"))

        # The numbers can be compared only while nothing is written.
        api.process.kill()
        api.process.wait()
        members.await_health()
        lab.run("etcdppctl", "--endpoints", members.urls("node1"), "snapshot", "save", "now.db")
        ui_page.find_largest_resource(browser, ctl, lab.folder / "now.db", "configmaps")
        members.stop("node3")
        ui_page.find_stopped_member(browser, "node3")
        browser.open("about:blank")

    say("Looking at the data directories.")
    members.stop("node1")
    members.stop("node2")
    offset = ui_page.flip_byte(next((lab.folder / "node2/member/wal").glob("*.wal")), b"example/web:1.3")
    with ui_page.Ui(ctl, *(lab.folder / name for name in NAMES)) as ui:
        ui_page.visit(browser, ui.url)
        ui_page.picture(browser, "overview")
        ui_page.find_flipped_byte(browser, ctl, lab.folder / "node2", offset)
    check_equal("the browser has no errors", browser.errors, [])
