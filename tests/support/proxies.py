"""Runs nginx or HAProxy with the configuration in docs/proxy.md.

Only the addresses and the certificate's path are replaced. scripts/test unpacks the packages where
they are not installed, and nothing runs as a service.
"""

import contextlib
import os
import shutil
import socket
import subprocess
import time
from pathlib import Path

import pytest

from oms.datadir.ports import free_ports
from tests.support.page_examples import shown_text

UNPACKED = Path(__file__).parents[2] / "build/proxies/usr"
PAGE = "docs/proxy.md"
_NGINX_MAIN = """
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path body;
    proxy_temp_path proxy;
    fastcgi_temp_path fastcgi;
    uwsgi_temp_path uwsgi;
    scgi_temp_path scgi;
    include quorate.conf;
}
"""


@contextlib.contextmanager
def running_proxy(name, folder, certificate, gateway_ports, issuer=None):
    """Yield the port of "nginx" or "haproxy". With `issuer`, it reaches the gateways by TLS."""
    program = shutil.which(name) or shutil.which(name, path=UNPACKED / "sbin")
    if program is None:
        pytest.skip(f"{name} is missing; scripts/test unpacks Debian's package")
    (port,) = free_ports(1)
    configuration = folder / "quorate.conf"
    if name == "nginx":
        text, listener = shown_text(PAGE, "nginx", "nginx"), " 443 "
        (folder / "nginx.conf").write_text(_NGINX_MAIN)
        arguments = ["-p", folder, "-c", folder / "nginx.conf", "-e", "stderr"]
    else:
        text, listener = shown_text(PAGE, "HAProxy", "ini"), " :443 "
        arguments = ["-db", "-n", "200", "-f", configuration]
    for shown, actual in {
        listener: f" 127.0.0.1:{port} ",
        ":8080": f":{gateway_ports[0]}",
        ":8081": f":{gateway_ports[1]}",
        "/etc/quorate/venue.pem": str(certificate),
    }.items():
        assert shown in text
        text = text.replace(shown, actual)
    configuration.write_text(_with_tls(name, text, issuer) if issuer else text)
    libraries = {"LD_LIBRARY_PATH": os.pathsep.join(map(str, UNPACKED.glob("lib/*-linux-*")))}
    with subprocess.Popen([program, *arguments], env=os.environ | libraries) as process:
        try:
            while not _is_listening(port):
                assert process.poll() is None, f"{name} has rejected the manual's configuration"
                time.sleep(0.02)
            yield port
        finally:
            process.kill()


def _with_tls(name, text, issuer):
    language, place = ("nginx", "proxy_http_version") if name == "nginx" else ("ini", "server h1")
    lines = shown_text(PAGE, "Gateways on other hosts", language)
    lines = lines.replace("/etc/quorate/ca.pem", str(issuer)).replace("venue.example", "localhost")
    return text.replace(place, f"{lines}\n{place}").replace("proxy_pass http:", "proxy_pass https:")


def _is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
