// A counterparty on QuickFIX/J, told what to send by tests/integration/test_fix_engines.py.
//
// Its argument is a settings file. Each line of standard input is a session's BeginString and a
// message, `FIX.4.4 35=D|11=a|...`, which the engine sends under its next number. It prints what
// happens: `FIX.4.4 on`, `off`, `in MESSAGE`, `out MESSAGE`. The end of the input ends it.
// Each order of a NewOrderList follows after ` + `, and so does each group entry of a
// MarketDataRequest, and each party of a NewOrderSingle.
//
// The line `FIX.4.4 reset` restarts both numbers without disconnecting. With the second argument
// `replay`, the engine expects number 1, and therefore requests all messages after its Logon.

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import quickfix.Application;
import quickfix.DefaultMessageFactory;
import quickfix.FileStoreFactory;
import quickfix.FixVersions;
import quickfix.Group;
import quickfix.MemoryStoreFactory;
import quickfix.Message;
import quickfix.MessageStoreFactory;
import quickfix.Session;
import quickfix.SessionID;
import quickfix.SessionSettings;
import quickfix.SocketInitiator;
import quickfix.field.NoMDEntryTypes;
import quickfix.field.NoOrders;
import quickfix.field.NoPartyIDs;
import quickfix.field.NoRelatedSym;

public final class Peer implements Application {
    private final boolean wantsReplay;

    private Peer(boolean wantsReplay) {
        this.wantsReplay = wantsReplay;
    }

    private static synchronized void say(SessionID session, String what) {
        System.out.println(session.getBeginString() + " " + what.replace('\u0001', '|'));
    }

    @Override public void onCreate(SessionID session) {
        if (wantsReplay) {
            try {
                Session.lookupSession(session).setNextTargetMsgSeqNum(1);
            } catch (IOException error) {
                throw new UncheckedIOException(error);
            }
        }
    }

    @Override public void onLogon(SessionID session) {
        say(session, "on");
    }

    @Override public void onLogout(SessionID session) {
        say(session, "off");
    }

    @Override public void toAdmin(Message message, SessionID session) {
        say(session, "out " + message);
    }

    @Override public void fromAdmin(Message message, SessionID session) {
        say(session, "in " + message);
    }

    @Override public void toApp(Message message, SessionID session) {
        say(session, "out " + message);
    }

    @Override public void fromApp(Message message, SessionID session) {
        say(session, "in " + message);
    }

    private static Message read(String text, SessionID session) {
        String[] sections = text.split(" \\+ ");
        Message message = new Message();
        for (String field : sections[0].split("\\|")) {
            String[] parts = field.split("=", 2);
            int tag = Integer.parseInt(parts[0]);
            boolean isOfHeader = tag == 35 || tag == 97;
            (isOfHeader ? message.getHeader() : message).setString(tag, parts[1]);
        }
        for (int at = 1; at < sections.length; at++) {
            String version = session.isFIXT() ? FixVersions.FIX50SP2 : session.getBeginString();
            String type = sections[0].substring("35=".length(), sections[0].indexOf('|'));
            int count = type.equals("E") ? NoOrders.FIELD
                : type.equals("D") ? NoPartyIDs.FIELD
                : sections[at].startsWith("269=") ? NoMDEntryTypes.FIELD : NoRelatedSym.FIELD;
            Group entry = new DefaultMessageFactory().create(version, type, count);
            for (String field : sections[at].split("\\|")) {
                String[] parts = field.split("=", 2);
                entry.setString(Integer.parseInt(parts[0]), parts[1]);
            }
            message.addGroup(entry);
        }
        return message;
    }

    public static void main(String[] arguments) throws Exception {
        SessionSettings settings = new SessionSettings(arguments[0]);
        MessageStoreFactory store = settings.isSetting("FileStorePath")
            ? new FileStoreFactory(settings) : new MemoryStoreFactory();
        Peer peer = new Peer(arguments.length > 1 && arguments[1].equals("replay"));
        SocketInitiator initiator = new SocketInitiator(
            peer, store, settings, new DefaultMessageFactory());
        initiator.start();
        Map<String, SessionID> sessions = new HashMap<>();
        for (SessionID session : initiator.getSessions()) {
            sessions.put(session.getBeginString(), session);
        }
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] parts = line.split(" ", 2);
            SessionID session = sessions.get(parts[0]);
            if (parts[1].equals("reset")) {
                Session.lookupSession(session).getStore().reset();
            } else {
                Session.sendToTarget(read(parts[1], session), session);
            }
        }
        initiator.stop();
    }
}
