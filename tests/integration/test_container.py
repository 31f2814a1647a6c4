"""The container of docs/container.md: what it runs, and the page's own commands.

Debian's buildah stands for podman, on a root made of Debian's packages and conda-forge's Python: no
registry of images is asked. A venue at fixed ports has a network of its own, and ends with its
test.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import go_example
from tests.support.page_examples import code_blocks

pytestmark = [
    pytest.mark.integration,
    pytest.mark.skipif(os.getuid() != 0 or not shutil.which("curl"), reason="needs root, and curl"),
]

ROOT = Path(__file__).resolve().parents[2]
COMMANDS = [block for language, block in code_blocks("container.md") if language == "sh"]
INJECTED = '"effect":"the next response and all after it will be delayed by 800 ms"'
IMAGE_BYTES_MAX = 200_000_000
ALONE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
PODMAN = """#!/bin/sh
# The words of the page, said to buildah.
set -eu
word=$1; shift
case $word in
  build) exec buildah build --isolation chroot --build-arg BASE=localhost/root \\
    --volume /etc/ssl/certs:/etc/ssl/certs:ro --volume "$PWD/pip.conf:/etc/pip.conf:ro" "$@" ;;
  run) buildah from --pull-never --name quorate quorate
    buildah run --isolation chroot quorate -- python3 /opt/quorate/container.py \\
      /venue /venue.toml /tls > venue.log 2>&1 &
    until grep -q 'takes orders' venue.log; do kill -0 $!; sleep 0.1; done ;;
  cp) exec buildah run --isolation chroot quorate -- cat "${1#quorate:}" > "$2" ;;
esac
"""
# Like the official image of Python, this root has Python's headers and no compiler.
MAKE_ROOT = """
mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io \\
  --include=ca-certificates trixie root.tar
micromamba create --yes --quiet --no-pyc --prefix "$PWD/python" --relocate-prefix /usr/local \\
  --override-channels --channel conda-forge python=3.15
made=$(buildah from scratch)
buildah add -q $made root.tar /
buildah add -q $made python /usr/local
buildah commit -q $made localhost/root
buildah rm $made
rm -r root.tar python
"""
FIRST_ORDER = """
token=$(curl -sS --cacert quorate.pem https://localhost:9002/v1/tokens \\
  -d '{"user": "SVEN", "password": "SOUTHWIND"}' | sed 's/.*"token":"\\([^"]*\\)".*/\\1/')
curl -sS --cacert quorate.pem https://localhost:9002/v1/orders -H "Authorization: Bearer $token" \\
  -d '{"symbol": "ALDER", "side": "BUY", "price": "24.00", "order_qty": "100"}'
"""
OUCH_LOGIN = """
import sys
from oms.client import Client
Client.connect("localhost:9000", "NORA", "NORTHWIND", tls=sys.argv[1]).close()
"""


@pytest.fixture
def shell(tmp_path):
    """Runs a script in a copy of the tracked files, as in a fresh clone, with `podman` in PATH."""
    tracked = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True)
    for name in tracked.split("\0")[:-1]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name, follow_symlinks=False)
    (tmp_path / "podman").write_text(PODMAN)
    (tmp_path / "podman").chmod(0o755)
    (tmp_path / "pip.conf").write_text(f"[global]\ncert = {os.environ.get('PIP_CERT', '')}\n")
    storage = tmp_path / "storage.conf"
    places = f'graphroot = "{tmp_path}/images"\nrunroot = "{tmp_path}/run"\n'
    storage.write_text(f'[storage]\ndriver = "overlay"\n{places}')
    environment = os.environ | {
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "CONTAINERS_STORAGE_CONF": str(storage),
    }

    def run(script, *before):
        done = subprocess.run(
            [*before, "bash", "-euc", script], cwd=tmp_path, env=environment,
            capture_output=True, text=True, check=False,
        )  # fmt: skip
        assert done.returncode == 0, done.stdout[-4_000:] + done.stderr[-4_000:]
        return done.stdout

    try:
        yield run
    finally:
        run("buildah rm --all; buildah rmi --all --force")
        shutil.rmtree(tmp_path)  # a gigabyte


def test_what_the_container_runs_ends_when_it_is_told_to(tmp_path):
    """With an order by HTTPS before, and the certificate that it hands out. A timetable is followed
    whoever is killed, also when the container starts again.
    """
    program = f"{sys.executable} {ROOT}/scripts/container.py {tmp_path} {ROOT}/config/dev.toml"
    (tmp_path / "week.toml").write_text('[day]\n"00:00" = "CONTINUOUS"\n"24:00" = "END"\n')
    start = f"""
        {program} > venue.log & venue=$!
        until grep -q 'takes orders' venue.log; do kill -0 $venue; sleep 0.1; done
    """
    followed = """
        until now=$(pgrep -f [.]timetable[.] | grep -vx $before); do kill -0 $venue; sleep 0.1; done
    """
    script = f"""
        ip link set lo up
        {start}
        cp certificate.pem quorate.pem
        {FIRST_ORDER}
        {sys.executable} -c '{OUCH_LOGIN}' quorate.pem
        {COMMANDS[1].partition(chr(10))[2]}
        {sys.executable} -m oms.cli.main admin timetable set week.toml --data data
        before=none; {followed}
        kill -KILL $now
        before=$now; {followed}
        kill $venue; wait $venue
        export QUORATE_PRIVATE_NETWORK=1
        {start}
        {sys.executable} -c '{OUCH_LOGIN}' ''
        before=none; {followed}
        kill $venue; wait $venue
        ! grep -lE 'node[.]main|companions[.]control' /proc/[0-9]*/cmdline
    """
    done = subprocess.run(
        [*ALONE, "bash", "-euc", script], cwd=tmp_path, env=os.environ | {"PYTHONPATH": str(ROOT)},
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    assert '"ord_status":"NEW"' in done.stdout
    assert INJECTED in done.stdout


@pytest.mark.timeout(300)
@go_example.needs_go
def test_the_suite_in_go_passes_with_a_mounted_certificate(tmp_path):
    """The certificate is for an address that the container's own does not have."""
    (tmp_path / "tls").mkdir()
    program = f"{sys.executable} {ROOT}/scripts/container.py {tmp_path} {ROOT}/config/dev.toml tls"
    script = f"""
        ip link set lo up
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=tests \\
          -addext basicConstraints=critical,CA:FALSE \\
          -addext subjectAltName=IP:127.0.0.7 -keyout key.pem.aside -out tls/certificate.pem
        if {program} 2> refusal.log; then exit 1; fi
        mv key.pem.aside tls/key.pem
        {program} > venue.log & venue=$!
        until grep -q 'takes orders' venue.log; do kill -0 $venue; sleep 0.1; done
        export QUORATE_URL=https://127.0.0.7:9002 QUORATE_CERTIFICATE=tls/certificate.pem
        {go_example.build(tmp_path)} -test.v
        kill $venue; wait $venue
    """
    done = subprocess.run(
        [*ALONE, "bash", "-euc", script], cwd=tmp_path, env=os.environ | {"PYTHONPATH": str(ROOT)},
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    go_example.assert_passed(done.stdout)
    assert "tls/key.pem" in (tmp_path / "refusal.log").read_text()


@pytest.mark.slow
@pytest.mark.timeout(2_400)
@pytest.mark.skipif(
    not all(map(shutil.which, ("buildah", "mmdebstrap", "micromamba"))),
    reason="needs Debian's packages buildah and mmdebstrap, and micromamba",
)
def test_the_container_of_the_page_takes_an_order(shell):
    """Small enough to be fetched for each run of a CI."""
    made, used = COMMANDS
    *build, start = made.splitlines()
    shell(MAKE_ROOT)
    shell("\n".join(build))
    size = shell("buildah push -q quorate oci-archive:image.tar; stat -c %s image.tar")
    assert int(size) <= IMAGE_BYTES_MAX
    said = shell(f"ip link set lo up\n{start}\n{used}\n{FIRST_ORDER}", *ALONE)
    assert INJECTED in said
    assert '"ord_status":"NEW"' in said
