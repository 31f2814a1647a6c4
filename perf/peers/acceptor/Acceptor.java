// A QuickFIX/J acceptor that only acknowledges. perf/peers/quickfixj.py builds and starts it.
//
//     java Acceptor SETTINGS_FILE one-thread|thread-per-session
//
// Each order, replace and cancel gets one ExecutionReport. There is no book, risk check or
// replication. The program exits when its standard input is closed.

import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicLong;
import quickfix.ApplicationAdapter;
import quickfix.CompositeLogFactory;
import quickfix.Connector;
import quickfix.DefaultMessageFactory;
import quickfix.FieldNotFound;
import quickfix.FileStoreFactory;
import quickfix.LogFactory;
import quickfix.Message;
import quickfix.Session;
import quickfix.SessionID;
import quickfix.SessionSettings;
import quickfix.SocketAcceptor;
import quickfix.ThreadedSocketAcceptor;
import quickfix.UnsupportedMessageType;
import quickfix.field.AvgPx;
import quickfix.field.ClOrdID;
import quickfix.field.CumQty;
import quickfix.field.ExecID;
import quickfix.field.ExecType;
import quickfix.field.LeavesQty;
import quickfix.field.MsgType;
import quickfix.field.OrdStatus;
import quickfix.field.OrderID;
import quickfix.field.OrderQty;
import quickfix.field.OrigClOrdID;
import quickfix.field.Side;
import quickfix.field.Symbol;
import quickfix.fix44.ExecutionReport;

public final class Acceptor extends ApplicationAdapter {
    private static final int[] REPEATED_TAGS = {
        ClOrdID.FIELD, OrigClOrdID.FIELD, Symbol.FIELD, Side.FIELD, OrderQty.FIELD
    };

    private final AtomicLong lastId = new AtomicLong();

    public static void main(String[] arguments) throws Exception {
        var settings = new SessionSettings(arguments[0]);
        var store = new FileStoreFactory(settings);
        var noLog = new CompositeLogFactory(new LogFactory[0]);
        var messages = new DefaultMessageFactory();
        Connector acceptor = arguments[1].equals("thread-per-session")
            ? new ThreadedSocketAcceptor(new Acceptor(), store, settings, noLog, messages)
            : new SocketAcceptor(new Acceptor(), store, settings, noLog, messages);
        acceptor.start();
        System.out.println("listening");
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }

    @Override
    public void fromApp(Message request, SessionID session)
        throws FieldNotFound, UnsupportedMessageType {
        char execType = switch (request.getHeader().getString(MsgType.FIELD)) {
            case MsgType.NEW_ORDER_SINGLE -> ExecType.NEW;
            case MsgType.ORDER_CANCEL_REPLACE_REQUEST -> ExecType.REPLACED;
            case MsgType.ORDER_CANCEL_REQUEST -> ExecType.CANCELED;
            default -> throw new UnsupportedMessageType();
        };
        boolean isCanceled = execType == ExecType.CANCELED;
        String id = Long.toString(lastId.incrementAndGet());
        var report = new ExecutionReport();
        for (int tag : REPEATED_TAGS) {
            if (request.isSetField(tag)) {
                report.setString(tag, request.getString(tag));
            }
        }
        report.setString(OrderID.FIELD, id);
        report.setString(ExecID.FIELD, id);
        report.setChar(ExecType.FIELD, execType);
        report.setChar(OrdStatus.FIELD, isCanceled ? OrdStatus.CANCELED : OrdStatus.NEW);
        report.setString(LeavesQty.FIELD, isCanceled ? "0" : request.getString(OrderQty.FIELD));
        report.setString(CumQty.FIELD, "0");
        report.setString(AvgPx.FIELD, "0");
        Session.lookupSession(session).send(report);
    }
}
