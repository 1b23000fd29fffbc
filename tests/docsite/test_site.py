# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the site, and test its search, its links and its width on a phone. Screenshots go to lab/out/screenshots."""

import functools
import shutil
import subprocess
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote, urlsplit

import lxml.html
import pytest
from selenium import webdriver
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from lab import ROOT

SCREENSHOTS = ROOT / "lab/out/screenshots"
PHONE = {"width": 375, "height": 1200, "deviceScaleFactor": 1, "mobile": True}
OPTIONS = (
    "--headless",
    "--no-sandbox",  # which does not start as root
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    subprocess.run([ROOT / "docs/docsite/build", folder], check=True, timeout=1200)
    return folder


@pytest.fixture(scope="module")
def address(site):
    with ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(SimpleHTTPRequestHandler, directory=site)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def phone():
    driver = shutil.which("chromedriver")
    assert driver, "This needs the packages chromium and chromium-driver. Run: sudo ./tests/run docsite"
    options = webdriver.ChromeOptions()
    for option in OPTIONS:
        options.add_argument(option)
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)
    with webdriver.Chrome(options, webdriver.ChromeService(driver)) as browser:
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", PHONE)
        yield browser


@pytest.mark.parametrize(
    ("word", "answer"),
    [
        ("bypass", "docs/troubleshooting.html"),
        ("conntrack", "docs/configuration.html"),
        ("RouteAlreadyExists", "docs/migration-terraform.html"),
        ("rollback", "docs/upgrading.html"),
        ("single_nat_gateway", "docs/planning.html"),
        ("single instance", "docs/planning.html"),
        ("static ip", "docs/planning.html"),
    ],
)
def test_the_answer_is_the_first_result(phone, address, word, answer):
    phone.get(f"{address}/search.html?q={word}")
    WebDriverWait(phone, 120).until(lambda _: "Search finished" in phone.find_element(By.ID, "search-results").text)
    phone.save_screenshot(SCREENSHOTS / f"search-{word}.png")
    results = [each.get_attribute("href") for each in phone.find_elements(By.CSS_SELECTOR, "ul.search > li > a")]
    assert results[0].partition("#")[0] == f"{address}/{answer}"


def test_each_page_fits_a_phone(phone, address, site):
    widths = {}
    for page in site.rglob("*.html"):
        path = page.relative_to(site).as_posix()
        phone.get(f"{address}/{path}")
        widths[path] = phone.execute_script("return document.documentElement.scrollWidth")
        assert not phone.find_elements(By.CSS_SELECTOR, "nav.contents"), f"the theme shows an error in {path}"
        if not path.startswith("collection/") or "nat_pair_info" in path:
            phone.save_screenshot(SCREENSHOTS / f"{path.replace('/', '-')}.png")
    assert {"index.html", "docs/reference/settings.html", "collection/provision_role.html"} <= widths.keys()
    assert {path: width for path, width in widths.items() if width > PHONE["width"]} == {}


def test_each_link_leads_to_a_file_and_an_anchor(site):
    pages = {path: lxml.html.parse(path).getroot() for path in site.rglob("*.html")}
    anchors = {path: set(page.xpath("//@id")) for path, page in pages.items()}
    links = {(path, link) for path, page in pages.items() for link in page.xpath("//@href | //@src")}
    broken = []
    for path, link in links:
        url = urlsplit(link)
        if url.scheme:
            continue
        target = (path.parent / unquote(url.path)).resolve() if url.path else path
        if not target.is_file() or (url.fragment and url.fragment not in anchors[target]):
            broken.append((str(path.relative_to(site)), link))
    assert len(links) > 1000
    assert broken == []


def test_a_folder_with_other_files_is_not_replaced(tmp_path):
    (tmp_path / "notes.txt").touch()
    done = subprocess.run([ROOT / "docs/docsite/build", "."], cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert (done.returncode, "Name a new or empty folder" in done.stderr) == (1, True)
