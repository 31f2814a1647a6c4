"""Writes the script that deploys the directories of `oms cluster init` to their hosts.

The script can be run again after any failure. A local directory exists until its host has a synced
copy, and a host is formatted only after that. If the local directory exists, any venue on its host
is therefore another one, which the script refuses to overwrite.
"""

import shlex
from typing import Final

from oms.cli.cluster.copies import format_commands
from oms.cli.cluster.script import FOLDER
from oms.datadir.cluster_file import ClusterFile
from oms.local.site import gateways_by_folder

FILE: Final = "deploy.sh"
_SCRIPT: Final = """\
#!/bin/sh
# This script deploys the Quorate cluster {cluster_id}. It logs in to each host as root by ssh.
# If it fails, correct the cause, and run it again. It must stay beside the hosts' directories.
set -eu
cd "$(dirname "$0")"

oms={program} # This is the path of the program on every host.
data={data}

on() {{ # HOST COMMAND
  ssh -n "root@$1" "$2"
}}

# A host needs the program and systemd, and must not contain another venue.
check() {{ # HOST DIRECTORY
  echo "checking $1"
  on "$1" "command -v '$oms' systemctl >/dev/null && '$oms' --version >/dev/null" ||
    fail "cannot run $oms on $1 as root; check ssh and the installation, or edit oms= in $0"
  if [ -d "$2" ]; then
    on "$1" "test ! -e $data/venue.toml && ! systemctl is-active -q 'quorate-*@*'" ||
      fail "$1 contains or runs a venue; see docs/disaster-recovery.md for how to set it aside"
  else # An earlier run must have delivered the directory.
    ssh "root@$1" "cmp -s - $data/cluster.toml" <operator/cluster.toml ||
      fail "$PWD/$2 is missing, and $1 does not have this cluster's files"
  fi
}}

# The directory contains secret keys, and is deleted here once the host has it on disk.
copy() {{ # HOST DIRECTORY
  if [ -d "$2" ]; then
    echo "copying $2 to $1"
    on "$1" "install -d -m 700 $data"
    scp -qr "$2"/* "root@[$1]:$data/"
    on "$1" "sync -f $data"
    mv "$2" "$2.delivered"
  fi
  rm -rf "$2.delivered"
}}

run() {{ # HOST ARGUMENTS
  echo "running on $1: oms $2"
  on "$1" "'$oms' $2 --data $data"
}}

# A service that cannot start must not keep the other hosts from starting.
failed=
start() {{ # HOST
  run "$1" 'install-systemd --now' || failed="$failed $1"
}}

fail() {{
  echo "error: $1" >&2
  exit 1
}}

{steps}
[ -z "$failed" ] || fail "not every service has started on$failed"
if [ -e operator/timetable.toml ] && [ ! -e operator/timetable.suspended ]; then
  {program} admin timetable resume --data operator >/dev/null
  echo "the trading schedule runs on this host; to start it at boot, run as root:"
  echo "  {program} install-systemd --data $PWD/operator --now"
fi
echo "all hosts are deployed"
"""


def directories_by_host(cluster: ClusterFile) -> dict[str, str] | None:
    """Return the directory of each host, or None if a host has several, as with two nodes."""
    directories = dict.fromkeys(
        [*(one.node_id for one in cluster.nodes), *gateways_by_folder(cluster)]
    )
    found = {cluster.hosts[name]: name for name in directories}
    return found if len(found) == len(directories) else None


def deploy_script(cluster: ClusterFile, directories: dict[str, str], program: str) -> str:
    places = [f"{shlex.quote(host)} {directory}" for host, directory in directories.items()]
    groups = [
        [f"check {place}" for place in places],
        [f"copy {place}" for place in places],
        [
            _run(host, command)
            for host in directories
            for command in format_commands(cluster, cluster.names_on(host))
        ],
        [f"start {shlex.quote(host)}" for host in directories],
    ]
    return _SCRIPT.format(
        cluster_id=cluster.cluster_id,
        program=shlex.quote(program),
        data=FOLDER,
        steps="\n".join("".join(f"{line}\n" for line in group) for group in groups),
    )


def _run(host: str, command: str) -> str:
    return f"run {shlex.quote(host)} {shlex.quote(command)}"
