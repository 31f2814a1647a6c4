"""Decides whether a request comes from the gateway's own host, and so needs no key for market data.

`endpoint.py` calls it, and it is pure. A proxy on that host connects from a loopback address too.
Its headers are therefore read even if `trusted_proxies` does not list it, but only to deny access.
"""

from ipaddress import ip_address

from oms.gateways.api.calls import HttpRequest


def is_local(request: HttpRequest) -> bool:
    """Whether the client and every address that a proxy has reported are loopback addresses."""
    headers = request.headers
    addresses = [request.peer]
    for name in (b"x-forwarded-for", b"x-real-ip"):
        if name in headers:
            addresses += headers[name].decode("latin-1").split(",")
    return b"forwarded" not in headers and all(map(_is_loopback, addresses))


def _is_loopback(address: str) -> bool:
    try:
        return ip_address(address.strip()).is_loopback
    except ValueError:
        return False
