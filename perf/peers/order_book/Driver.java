// Replays a workload file (perf/workloads/file_format.py) through exchange-core's direct order book.
//
//   java Driver FILE
//
// Each line of the input starts a round in new books. The round prints its CPU time per operation,
// and whether its trades equal the file's. Orders, price levels, tree nodes and events are pooled.

import exchange.core2.collections.objpool.ObjectsPool;
import exchange.core2.core.common.CoreSymbolSpecification;
import exchange.core2.core.common.MatcherEventType;
import exchange.core2.core.common.MatcherTradeEvent;
import exchange.core2.core.common.OrderAction;
import exchange.core2.core.common.OrderType;
import exchange.core2.core.common.SymbolType;
import exchange.core2.core.common.cmd.OrderCommand;
import exchange.core2.core.common.config.LoggingConfiguration;
import exchange.core2.core.orderbook.IOrderBook;
import exchange.core2.core.orderbook.OrderBookDirectImpl;
import exchange.core2.core.orderbook.OrderBookEventsHelper;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;

public final class Driver {
    private static final int HEADER_BYTES = 128, RECORD_BYTES = 32, POOL_SIZE = 1 << 16;
    private static final int NEW = 0, CANCEL = 1, REDUCE = 2, REPLACE = 3;

    private final OrderCommand command = new OrderCommand();
    private final ByteBuffer file;
    private final boolean[] isMove; // By record: whether a replace keeps the open quantity.
    private final IOrderBook[] books;
    private MatcherTradeEvent freeEvents;
    private long tradeHash;

    public static void main(String[] words) throws IOException {
        var file = ByteBuffer.wrap(Files.readAllBytes(Path.of(words[0]))).order(ByteOrder.LITTLE_ENDIAN);
        int warm = (int) file.getLong(16), timed = (int) file.getLong(24);
        var clock = ManagementFactory.getThreadMXBean();
        boolean[] isMove = new boolean[warm + timed];
        new Driver(file, isMove).findMoves();
        while (IO.readln() != null) {
            Driver driver = new Driver(file, isMove);
            driver.replay(0, warm);
            long beganNs = clock.getCurrentThreadCpuTime();
            driver.replay(warm, warm + timed);
            double tookNs = clock.getCurrentThreadCpuTime() - beganNs;
            IO.println(tookNs / timed + " " + (driver.tradeHash == file.getLong(96)));
        }
    }

    private Driver(ByteBuffer file, boolean[] isMove) {
        this.isMove = isMove;
        this.file = file;
        var sizes = new HashMap<Integer, Integer>();
        for (int kind : new int[] {ObjectsPool.DIRECT_ORDER, ObjectsPool.DIRECT_BUCKET, ObjectsPool.ART_NODE_4,
                ObjectsPool.ART_NODE_16, ObjectsPool.ART_NODE_48, ObjectsPool.ART_NODE_256})
            sizes.put(kind, POOL_SIZE);
        var pool = new ObjectsPool(sizes);
        var events = new OrderBookEventsHelper(this::newEvent);
        books = new IOrderBook[file.getInt(32)];
        for (int symbol = 0; symbol < books.length; symbol++) {
            var terms = CoreSymbolSpecification.builder().symbolId(symbol).type(SymbolType.FUTURES_CONTRACT).build();
            books[symbol] = new OrderBookDirectImpl(terms, pool, events, LoggingConfiguration.DEFAULT);
        }
    }

    /** The book's moveOrder is faster than a cancel and a new order, but cannot change a quantity. */
    private void findMoves() {
        for (int number = 0, at = HEADER_BYTES; number < isMove.length; number++, at += RECORD_BYTES) {
            if (file.get(at) == REPLACE) {
                var order = books[file.getInt(at + 4)].getOrderById(file.getLong(at + 8));
                isMove[number] = order.getSize() - order.getFilled() == file.getInt(at + 24);
            }
            apply(number);
        }
    }

    private void replay(int first, int end) {
        for (int number = first; number < end; number++) apply(number);
    }

    private void apply(int number) {
        int at = HEADER_BYTES + RECORD_BYTES * number;
        IOrderBook book = books[file.getInt(at + 4)];
        command.orderId = file.getLong(at + 8);
        command.price = command.reserveBidPrice = file.getLong(at + 16);
        command.size = file.getInt(at + 24);
        switch (file.get(at)) {
            case NEW -> enter(book, at);
            case CANCEL -> book.cancelOrder(command);
            case REDUCE -> book.reduceOrder(command);
            case REPLACE -> {
                if (isMove[number]) {
                    book.moveOrder(command);
                } else {
                    book.cancelOrder(command);
                    takeEvents();
                    enter(book, at);
                }
            }
            default -> throw new IllegalArgumentException("unknown operation at offset " + at);
        }
        takeEvents();
    }

    private void enter(IOrderBook book, int at) {
        command.action = file.get(at + 1) == 0 ? OrderAction.BID : OrderAction.ASK;
        command.orderType = file.get(at + 2) == 0 ? OrderType.GTC : OrderType.IOC;
        book.newOrder(command);
    }

    private MatcherTradeEvent newEvent() {
        MatcherTradeEvent event = freeEvents == null ? new MatcherTradeEvent() : freeEvents;
        freeEvents = event.nextEvent;
        event.nextEvent = null;
        return event;
    }

    private void takeEvents() {
        for (MatcherTradeEvent event = command.matcherEvent, next; event != null; event = next) {
            if (event.eventType == MatcherEventType.TRADE)
                tradeHash = tradeHash * 1000003
                    ^ (event.matchedOrderId * 31 + command.orderId + event.price * 7 + event.size);
            next = event.nextEvent;
            event.nextEvent = freeEvents;
            freeEvents = event;
        }
        command.matcherEvent = null;
    }
}
