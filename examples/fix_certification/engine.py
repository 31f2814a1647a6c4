"""Controls the FIX engine under test. To test your own gateway, replace this file."""

import itertools
import subprocess
import threading
import time
from collections import defaultdict
from pathlib import Path

TIMEOUT_S = 30

# QuickFIX/J validates each message with its own dictionaries instead of the venue's.
DICTIONARIES = {
    "FIX.4.2": "DataDictionary=FIX42.xml\n",
    "FIX.4.4": "DataDictionary=FIX44.xml\n",
    "FIXT.1.1": "TransportDataDictionary=FIXT11.xml\nAppDataDictionary=FIX50SP2.xml\n",
}


class Message:
    """An application message. `message[35]` is the first value of a tag."""

    def __init__(self, text):
        self.text = text
        pairs = (field.split("=", 1) for field in text.strip("|").split("|"))
        self.fields = [(int(tag), value) for tag, value in pairs]

    def __getitem__(self, tag):
        values = [value for one, value in self.fields if one == tag]
        assert values, f"{tag} is missing in {self.text}"
        return values[0]

    def check(self, expected):
        """Assert that the message has fields such as "150=0|39=0", and return the message."""
        missing = [field for field in expected.split("|") if f"|{field}|" not in self.text]
        assert not missing, f"{missing} expected in {self.text}"
        return self


class Jvm:
    """One Java process, which runs the initiators of all tests."""

    def __init__(self, jars):
        driver = Path(__file__).with_name("Driver.java")
        self._process = subprocess.Popen(
            ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{jars}/*", driver],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self._events = defaultdict(list)  # The texts that no test has taken, by engine and event.
        self._changed = threading.Condition()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:
            name, event, text = line.rstrip("\n").split(" ", 2)
            with self._changed:
                self._events[name, event].append(text)
                self._changed.notify_all()

    def command(self, name, command, argument=""):
        print(name, command, argument, file=self._process.stdin, flush=True)

    def take(self, name, event):
        """Wait for an engine's next event of this kind, and return its text."""
        with self._changed:
            texts, errors = self._events[name, event], self._events[name, "error"]
            self._changed.wait_for(lambda: texts or errors, TIMEOUT_S)
            assert not errors, errors.pop(0)
            assert texts, f"the engine reported no {event} event within {TIMEOUT_S} s"
            return texts.pop(0)

    def close(self):
        self._process.stdin.close()
        self._process.wait(TIMEOUT_S)
        self._reader.join()
        self._process.stdout.close()


class Engine:
    """A QuickFIX/J initiator with the settings that `venue_fix` wrote."""

    _numbers = itertools.count(1)

    def __init__(self, jvm, login):
        self.login = login
        self._jvm, self._name = jvm, f"engine{next(self._numbers)}"
        with login.settings.open("a") as file:  # Later lines override earlier ones.
            file.write(DICTIONARIES[login.begin_string])
        jvm.command(self._name, "start", login.settings)

    def send(self, fields):
        self._jvm.command(self._name, "send", fields)

    def receive(self):
        """Return the next message that the engine has validated and given to the application."""
        return Message(self._jvm.take(self._name, "app"))

    def buy(self, cl_ord_id, terms="38=100|40=2|44=50.00", instrument="55=ACME"):
        self.send(f"35=D|11={cl_ord_id}|21=1|{instrument}|54=1|60={now()}|{terms}")

    def replace(self, old_id, new_id, terms):
        self.send(f"35=G|11={new_id}|41={old_id}|21=1|55=ACME|54=1|60={now()}|{terms}")

    def cancel(self, old_id, new_id):
        self.send(f"35=F|11={new_id}|41={old_id}|55=ACME|54=1|60={now()}|38=100")

    def skip_sequence_number(self):
        self._jvm.command(self._name, "skip")

    def wait_for_logon(self):
        self._jvm.take(self._name, "logon")

    def wait_for_logout(self):
        self._jvm.take(self._name, "logout")

    def log_out(self):
        self._jvm.command(self._name, "logout")
        self.wait_for_logout()

    def log_on(self):
        self._jvm.command(self._name, "logon")
        self.wait_for_logon()

    def stop(self):
        self._jvm.command(self._name, "stop")
        self._jvm.take(self._name, "stopped")


def now():
    return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
