// The replicated service, which answers each OUCH request with a packet of the response's size.
//
// A message has the number of a gateway's connection, followed by SoupBinTCP packets. The service
// keeps no state, so it has no book, risk check or duplicate check.

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

final class Acknowledger implements ClusteredService {
    private static final int ACCEPTED_BYTES = 65, REPLACED_BYTES = 69, CANCELED_BYTES = 21;

    volatile boolean hasRequests;
    private final UnsafeBuffer out = new UnsafeBuffer(ByteBuffer.allocateDirect(1 << 17));
    private Cluster cluster;

    @Override
    public void onSessionMessage(
            ClientSession session, long time, DirectBuffer in, int offset, int length, Header header) {
        if (!hasRequests) hasRequests = true;
        out.putInt(0, in.getInt(offset));
        int size = Integer.BYTES, end = offset + length;
        for (int at = offset + size; at < end; at += 2 + in.getShort(at, ByteOrder.BIG_ENDIAN)) {
            byte type = in.getByte(at + 3);
            int bytes = type == 'O' ? ACCEPTED_BYTES : type == 'U' ? REPLACED_BYTES : CANCELED_BYTES;
            out.putShort(size, (short) bytes, ByteOrder.BIG_ENDIAN);
            out.putByte(size + 2, (byte) 'S');
            out.putByte(size + 3, (byte) (type == 'O' ? 'A' : type == 'U' ? 'U' : 'C'));
            out.putLong(size + 4, time);
            out.putInt(size + 12, in.getInt(at + 4)); // The UserRefNum.
            size += 2 + bytes;
        }
        while (session.offer(out, 0, size) < 0) cluster.idleStrategy().idle();
    }

    @Override
    public void onStart(Cluster cluster, Image snapshot) {
        this.cluster = cluster;
    }

    @Override
    public void onRoleChange(Cluster.Role role) {
        if (role == Cluster.Role.LEADER) IO.println("leading");
    }

    @Override
    public void onSessionOpen(ClientSession session, long time) { }

    @Override
    public void onSessionClose(ClientSession session, long time, CloseReason reason) { }

    @Override
    public void onTimerEvent(long id, long time) { }

    @Override
    public void onTakeSnapshot(ExclusivePublication snapshot) { }

    @Override
    public void onTerminate(Cluster cluster) { }
}
