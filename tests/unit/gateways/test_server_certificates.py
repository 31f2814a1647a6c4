"""No certificate that Quorate creates or recommends for a server is that of an authority.

rustls rejects such a certificate even if the client trusts it.
"""

import runpy
import shutil
import subprocess
from pathlib import Path

import pytest
from cryptography import x509

from oms.local import fix_files
from oms.testvenue.bots.exchanges.authority import create_certificates
from tests.support.certificates import make_certificate

ROOT = Path(__file__).parents[3]


def is_authority(pem: bytes) -> bool:
    extensions = [one.value for one in x509.load_pem_x509_certificate(pem).extensions]
    return any(one.ca for one in extensions if isinstance(one, x509.BasicConstraints))


def test_no_generated_certificate_of_a_server_is_an_authority(tmp_path: Path) -> None:
    container = runpy.run_path(str(ROOT / "scripts/container.py"))
    container["make_certificate"](tmp_path / "container.pem", tmp_path / "container.key")
    make_certificate(tmp_path / "tests.pem")
    of_bots = create_certificates()
    assert is_authority(of_bots.authority_pem)
    assert not is_authority(of_bots.server_pem)
    assert not is_authority(fix_files.make_certificate([])[0])
    assert not is_authority((tmp_path / "container.pem").read_bytes())
    assert not is_authority((tmp_path / "tests.pem").read_bytes())


@pytest.mark.skipif(not shutil.which("openssl"), reason="needs openssl")
def test_no_command_of_the_manual_creates_an_authority(tmp_path: Path) -> None:
    pages = [ROOT / "README.md", *(ROOT / "docs").rglob("*.md")]
    lines = [line for page in pages for line in page.read_text("utf-8").splitlines()]
    commands = [line for line in lines if "openssl req" in line]
    assert commands
    for command in commands:
        subprocess.run(["sh", "-ec", command], cwd=tmp_path, capture_output=True, check=True)
        assert not is_authority((tmp_path / "venue.pem").read_bytes())
