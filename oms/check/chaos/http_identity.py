"""The certificate of the arena's HTTP gateways, and the key of a client that signs.

Called by `arena.py` and `run.py`. The arena's gateways are not on loopback, so they use TLS.
"""

import ssl
from typing import Final

import msgspec
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from oms.admin.credentials import free_places
from oms.admin.instruments import UNSIGNED
from oms.admin.session import AdminSession
from oms.check.chaos.http_requests import HOST
from oms.datadir.folder import load_gateway, to_toml
from oms.local import fix_files
from oms.local.venue import LocalVenue
from oms.messages import link, views
from oms.messages.admin_commands import SetCredential
from oms.messages.enums import CredentialKind
from oms.runtime.atomic_files import write_whole

CERTIFICATE: Final = "http.pem"  # in the venue's folder, with its key


def use_tls(venue: LocalVenue) -> None:
    file = venue.folder.path / CERTIFICATE
    file.write_bytes(make_certificate())
    for gateway in venue.folder.venue.gateways:
        if gateway.protocol in {"http", "grpc"}:
            settings = load_gateway(venue.folder, gateway.name)
            changed = msgspec.structs.replace(settings, tls_certificate=str(file))
            write_whole(venue.folder.gateway_settings(gateway.name), to_toml(changed))


def trusting(venue: LocalVenue) -> ssl.SSLContext:
    """The TLS context for their clients."""
    return ssl.create_default_context(cafile=str(venue.folder.path / CERTIFICATE))


def give_key(venue: LocalVenue, user: str) -> Ed25519PrivateKey:
    """Make a key and register it, as `oms admin user key` does. Raises: SettingsError."""
    key = Ed25519PrivateKey.generate()
    admin = AdminSession(venue.requests())
    users = admin.read(link.GetDirectory(), views.Directory).users
    view = next(one for one in users if one.name.strip() == user)
    place, public = free_places(view.credentials)[0], key.public_key().public_bytes_raw()
    kind = CredentialKind.ED25519
    admin.execute(SetCredential(*UNSIGNED, view.user_id, place, kind, verifier=public))
    return key


def make_certificate() -> bytes:
    """Return a self-signed certificate followed by its key."""
    return b"".join(fix_files.make_certificate([HOST]))
