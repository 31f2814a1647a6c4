// A TCP gateway that passes SoupBinTCP packets to the Aeron Cluster, and returns its responses.
//
//   java Gateway TCP_PORT SHARED_MEMORY PORT_BASE sleep|yield
//
// One thread runs the sockets, the cluster's client and its media driver. The requests of one read
// become one message. Every login is accepted, and no request is decoded or checked.

import io.aeron.Aeron;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.driver.MediaDriver;
import io.aeron.samples.cluster.ClusterConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

public final class Gateway {
    private static final int BATCH_BYTES = 5000, TURNS_PER_HOUSEKEEPING = 64;
    private static final byte[] LOGIN_ACCEPTED = "\0\37A%10s%20d".formatted("", 1).getBytes();

    private record Connection(int number, SocketChannel socket, ByteBuffer in, ByteBuffer out) { }

    private final List<Connection> connections = new ArrayList<>(), answered = new ArrayList<>();
    private final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(1 << 17));
    private final IdleStrategy idle;
    private final AgentInvoker network;
    private final Aeron aeron;
    private final AeronCluster cluster;

    public static void main(String[] words) throws IOException {
        Setup.exitWithParent();
        new Gateway(words[1], Integer.parseInt(words[2]), Setup.idleStrategy(words[3]))
            .serve(Integer.parseInt(words[0]));
    }

    private Gateway(String sharedMemory, int portBase, IdleStrategy idle) {
        this.idle = idle;
        MediaDriver driver = MediaDriver.launch(
            Setup.tuned(new MediaDriver.Context()).aeronDirectoryName(sharedMemory + "/gateway"));
        network = driver.sharedAgentInvoker();
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.aeronDirectoryName())
            .useConductorAgentInvoker(true).driverAgentInvoker(network).clientLock(NoOpLock.INSTANCE));
        cluster = AeronCluster.connect(new AeronCluster.Context().aeron(aeron).agentInvoker(network)
            .messageTimeoutNs(60_000_000_000L).idleStrategy(new SleepingMillisIdleStrategy(1))
            .isIngressExclusive(true).ingressChannel(Setup.INGRESS)
            .ingressEndpoints(ClusterConfig.ingressEndpoints(
                Setup.HOSTS, portBase, ClusterConfig.CLIENT_FACING_PORT_OFFSET))
            .egressChannel("aeron:udp?endpoint=127.0.0.1:0|term-length=4m")
            .egressListener((_, _, in, offset, length, _) -> {
                Connection connection = connections.get(in.getInt(offset));
                if (connection.out.position() == 0) answered.add(connection);
                in.getBytes(offset + Integer.BYTES, connection.out, length - Integer.BYTES);
            }));
    }

    private void serve(int port) throws IOException {
        Selector selector = Selector.open();
        var listener = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", port));
        listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
        IO.println("listening");
        for (long turn = 0; ; turn++) {
            int work = selector.selectNow(key -> {
                try {
                    if (key.isAcceptable()) accept(listener.accept(), selector);
                    else read((Connection) key.attachment());
                } catch (IOException error) {
                    throw new UncheckedIOException(error);
                }
            });
            work += network.invoke() + cluster.pollEgress();
            for (Connection connection : answered) write(connection);
            answered.clear();
            if (turn % TURNS_PER_HOUSEKEEPING == 0) aeron.conductorAgentInvoker().invoke();
            idle.idle(work);
        }
    }

    private void accept(SocketChannel socket, Selector selector) throws IOException {
        var connection = new Connection(connections.size(), socket,
            ByteBuffer.allocateDirect(1 << 16), ByteBuffer.allocateDirect(1 << 22));
        connections.add(connection);
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false)
            .register(selector, SelectionKey.OP_READ, connection);
    }

    private void read(Connection connection) throws IOException {
        ByteBuffer in = connection.in;
        if (connection.socket.read(in) < 0) {
            connection.socket.close();
            return;
        }
        in.flip();
        message.putInt(0, connection.number);
        int size = Integer.BYTES;
        while (in.remaining() > 2 && in.remaining() >= 2 + in.getShort(in.position())) {
            int at = in.position(), length = 2 + in.getShort(at);
            if (in.get(at + 2) == 'L') {
                connection.out.put(LOGIN_ACCEPTED);
                write(connection);
            } else if (in.get(at + 2) == 'U') {
                message.putBytes(size, in, at, length);
                size += length;
                if (size > BATCH_BYTES) size = offer(size);
            }
            in.position(at + length);
        }
        in.compact();
        if (size > Integer.BYTES) offer(size);
    }

    /** Sends the message, and returns the size of an empty message. */
    private int offer(int size) {
        while (cluster.offer(message, 0, size) < 0) idle.idle(network.invoke() + cluster.pollEgress());
        return Integer.BYTES;
    }

    private static void write(Connection connection) throws IOException {
        for (connection.out.flip(); connection.out.hasRemaining(); ) connection.socket.write(connection.out);
        connection.out.clear();
    }
}
