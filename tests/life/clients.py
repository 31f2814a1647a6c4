"""The configuration of a life's venue, and a REST client that behaves as the manual advises."""

from urllib.parse import urlencode

from tests.hosts.loopback_site import until
from tests.life.record import ACCOUNTS, CASH, PRICES, SHARES
from tests.support.http_client import fetch, url_of

PASSWORD = "LIFELONG"
ADMINISTRATOR = "ROOT"
_REPEATED = (412, 429, 503, 504)  # Orders have a client order ID, so they can be repeated.


def write_config(path, capacity=None, *, is_for_old_release=False):
    lines = [f"participants = {list(ACCOUNTS)}"]
    if not is_for_old_release:  # An old release has manual days, and lacks the key.
        lines.append("timetable = 'manual'")
    for symbol, price in PRICES.items():
        lines += ["[[instruments]]", f"symbol = '{symbol}'", f"reference_price = '{price}'"]
        lines += ["tick_size = '0.01'", "lot_size = 1"]
    for name in ACCOUNTS:
        lines += ["[[accounts]]", f"firm = '{name}'", f"participant = '{name}'"]
        lines += [f"cash = '{CASH}'", f"all_shares = {SHARES}"]
        lines += ["[[users]]", f"name = '{name}'", f"participant = '{name}'"]
        lines += [f"password = '{PASSWORD}'", f"accounts = ['{name}']"]
    lines += ["[[users]]", f"name = '{ADMINISTRATOR}'", f"participant = '{ACCOUNTS[0]}'"]
    lines += [f"password = '{PASSWORD}'", "role = 'admin'"]
    lines += ["[capacity]", *(f"{key} = {size}" for key, size in (capacity or {}).items())]
    path.write_text("\n".join(lines))
    return path


class RestClient:
    def __init__(self, address, user):
        self._address = address
        self._user = user
        self._headers = {}

    def get(self, path, **parameters):
        return self.send("GET", f"{path}?{urlencode(parameters)}")

    def pages(self, path, **parameters):
        found = [self.get(path, **parameters)]
        while cursor := found[-1]["next"]:
            found.append(self.get(path, **parameters, cursor=cursor))
        return found

    def send(self, method, path, body=None):
        reply = self._final_reply(method, path, body)
        if reply.status == 401:
            self._headers = {}
            login = {"user": self._user, "password": PASSWORD}
            token = self._final_reply("POST", "/v1/tokens", login).ok().json()["token"]
            self._headers = {"Authorization": f"Bearer {token}"}
            reply = self._final_reply(method, path, body)
        return reply.ok().json()

    def _final_reply(self, method, path, body):
        latest = [method, path, None]

        def attempt():
            reply = fetch(url_of(self._address, path), body, self._headers, method=method)
            latest[-1] = reply.content
            return None if reply.status in _REPEATED else reply

        return until(attempt, latest)
