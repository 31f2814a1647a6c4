// Runs QuickFIX/J initiators, which the tests control through standard input and output.
//
// Commands: NAME start SETTINGS_FILE, NAME stop, NAME logout, NAME logon, NAME skip, NAME send FIELDS
// Events:   NAME logon, NAME logout, NAME stopped, NAME app FIELDS, NAME error TEXT
//
// FIELDS are separated by "|", and begin with MsgType (35).
import java.util.HashMap;
import java.util.Map;
import quickfix.*;
import quickfix.field.ApplVerID;

public final class Driver extends ApplicationAdapter {
    private final String name;
    private final SocketInitiator initiator;
    private final Session session;

    Driver(String name, String settingsFile) throws ConfigError {
        this.name = name;
        SessionSettings settings = new SessionSettings(settingsFile);
        initiator = new SocketInitiator(this, new FileStoreFactory(settings), settings,
                new FileLogFactory(settings), new DefaultMessageFactory());
        initiator.start();
        session = initiator.getManagedSessions().getFirst();
    }

    @Override
    public void onLogon(SessionID id) {
        report(name, "logon", "");
    }

    @Override
    public void onLogout(SessionID id) {
        report(name, "logout", "");
    }

    @Override
    public void fromApp(Message message, SessionID id) {
        report(name, "app", message.toRawString());
    }

    void run(String command, String argument) throws Exception {
        switch (command) {
            case "send" -> session.send(parse(argument));
            case "skip" -> session.setNextSenderMsgSeqNum(session.getExpectedSenderNum() + 1);
            case "logout" -> session.logout();
            case "logon" -> session.logon();
            case "stop" -> {
                initiator.stop(true);
                report(name, "stopped", "");
            }
            default -> throw new IllegalArgumentException("unknown command " + command);
        }
    }

    /** The dictionaries identify header fields and repeating groups. Sending completes the header. */
    private Message parse(String fields) throws InvalidMessage {
        String beginString = session.getSessionID().getBeginString();
        ApplVerID version = session.getSessionID().isFIXT()
                ? session.getSenderDefaultApplicationVersionID()
                : MessageUtils.toApplVerID(beginString);
        DataDictionaryProvider dictionaries = session.getDataDictionaryProvider();
        String text = "8=" + beginString + "|9=0|" + fields + "|10=000|";
        return new Message(text.replace('|', '\u0001'),
                dictionaries.getSessionDataDictionary(beginString),
                dictionaries.getApplicationDataDictionary(version),
                session.getValidationSettings(), false);
    }

    static void report(String name, String event, String text) {
        IO.println(name + " " + event + " " + text.replace('\u0001', '|').replace('\n', ' '));
    }

    static void main() {
        Map<String, Driver> drivers = new HashMap<>();
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            String[] words = line.split(" ", 3);
            try {
                if (words[1].equals("start")) {
                    drivers.put(words[0], new Driver(words[0], words[2]));
                } else {
                    drivers.get(words[0]).run(words[1], words[2]);
                }
            } catch (Exception error) {
                report(words[0], "error", error.toString());
            }
        }
        System.exit(0);
    }
}
