// The settings that the members and the gateway of the Aeron Cluster share.
//
// The driver follows Aeron's advice for low latency: term buffers in shared memory that are not
// sparse and are touched in advance, large socket buffers, and an MTU that suits loopback.

import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.agrona.concurrent.YieldingIdleStrategy;

final class Setup {
    static final List<String> HOSTS = Collections.nCopies(3, "127.0.0.1");
    static final String INGRESS = "aeron:udp?term-length=4m";
    private static final int MTU_BYTES = 8192, SOCKET_BYTES = 2 << 20, TERM_BYTES = 4 << 20;
    private static final long SLEEP_NS = 100_000; // The kernel's timer slack adds 50 microseconds.

    /** Returns the context of a driver that has no thread, so that its owner must invoke it. */
    static MediaDriver.Context tuned(MediaDriver.Context driver) {
        return driver.threadingMode(ThreadingMode.INVOKER).dirDeleteOnStart(true)
            .mtuLength(MTU_BYTES).ipcMtuLength(MTU_BYTES).termBufferSparseFile(false)
            .socketRcvbufLength(SOCKET_BYTES).socketSndbufLength(SOCKET_BYTES)
            .initialWindowLength(SOCKET_BYTES)
            .publicationTermBufferLength(TERM_BYTES).ipcTermBufferLength(TERM_BYTES);
    }

    static IdleStrategy idleStrategy(String name) {
        return switch (name) {
            case "sleep" -> new SleepingIdleStrategy(SLEEP_NS);
            case "yield" -> new YieldingIdleStrategy();
            default -> throw new IllegalArgumentException("unknown idle strategy " + name);
        };
    }

    /** Ends the process when its standard input is closed, or when any thread fails. */
    static void exitWithParent() {
        Thread.setDefaultUncaughtExceptionHandler((_, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        Thread.ofPlatform().start(() -> {
            try {
                System.in.readAllBytes();
            } catch (IOException error) {
                error.printStackTrace();
            }
            Runtime.getRuntime().halt(0);
        });
    }
}
