"""Lets the operator log in to the other test machines as root, with OpenSSH's ssh and scp.

The server is Dropbear, because its package starts no service on the developer's host. It runs only
inside the machines' own network namespaces, and accepts only a key that is created for the test.
"""

import subprocess

from tests.hosts.machines import give_to_user

PROGRAMS = ("dropbear", "sudo", "ssh", "scp", "ssh-keygen", "/usr/lib/sftp-server")
_UNIT = "[Service]\nExecStart=/usr/sbin/dropbear -F -E -R -s\n"
_CLIENT = "BatchMode yes\nStrictHostKeyChecking accept-new\nLogLevel ERROR\nConnectTimeout 30\n"


def install_ssh(operator, hosts):
    """Write the files before the machines boot."""
    key = operator.home / ".ssh/id_ed25519"
    key.parent.mkdir(mode=0o700)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    key.with_name("config").write_text(_CLIENT)
    give_to_user(key.parent)
    for host in hosts:
        (host.root / "root/.ssh").mkdir(mode=0o700, parents=True)
        (host.root / "root/.ssh/authorized_keys").write_text(key.with_suffix(".pub").read_text())
        (host.root / "etc/dropbear").mkdir()
        wanted = host.root / "etc/systemd/system/multi-user.target.wants"
        wanted.mkdir(exist_ok=True)
        (wanted.parent / "test-ssh.service").write_text(_UNIT)
        (wanted / "test-ssh.service").symlink_to("../test-ssh.service")
