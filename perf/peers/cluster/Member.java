// One member of an Aeron Cluster. Member 0 is the appointed leader.
//
//   java Member ID SHARED_MEMORY PORT_BASE sleep|yield FOLDER SYNC_LEVEL
//
// Aeron's samples give a member four threads. Three such members would compete for a small host's
// cores, so one thread runs the driver, the archive, the consensus module and the service here.

import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.samples.cluster.ClusterConfig;
import java.io.File;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.IdleStrategy;

public final class Member implements IdleStrategy {
    private static final long STARTING_PAUSE_NS = 500_000, SECOND_NS = 1_000_000_000;
    private static final int NETWORK_TURNS_MAX = 32;

    private record Component(Thread starter, CompletableFuture<AgentInvoker> agent) {
        int invoke() {
            return agent.join().invoke();
        }
    }

    private final Acknowledger service = new Acknowledger();
    private final IdleStrategy rest;
    private Component network, archive, consensus;
    private boolean hasOneThread;

    private Member(IdleStrategy rest) {
        this.rest = rest;
    }

    public static void main(String[] words) {
        Setup.exitWithParent();
        new Member(Setup.idleStrategy(words[3])).start(Integer.parseInt(words[0]), words[1],
            Integer.parseInt(words[2]), new File(words[4]), Integer.parseInt(words[5]));
    }

    private void start(int id, String sharedMemory, int portBase, File folder, int syncLevel) {
        // Two threads would otherwise race to create this directory.
        new File(folder, "aeron-cluster-" + id + "/cluster").mkdirs();
        var config = ClusterConfig.create(0, id, Setup.HOSTS, Setup.HOSTS, portBase, folder, service);
        config.aeronDirectoryName(sharedMemory + "/member" + id);
        config.errorHandler(Throwable::printStackTrace);
        config.archiveContext().fileSyncLevel(syncLevel).catalogFileSyncLevel(syncLevel)
            .threadingMode(ArchiveThreadingMode.INVOKER).idleStrategySupplier(() -> rest);
        config.consensusModuleContext().fileSyncLevel(syncLevel).useAgentInvoker(true)
            .ingressChannel(Setup.INGRESS).logChannel("aeron:udp?term-length=16m")
            .idleStrategySupplier(() -> rest).appointedLeaderId(0).electionTimeoutNs(3 * SECOND_NS)
            .leaderHeartbeatTimeoutNs(30 * SECOND_NS).sessionTimeoutNs(600 * SECOND_NS);
        MediaDriver driver = MediaDriver.launch(Setup.tuned(config.mediaDriverContext()));
        network = launch(driver::sharedAgentInvoker);
        archive = launch(() -> Archive.launch(config.archiveContext()).invoker());
        archive.agent.join();
        consensus = launch(
            () -> ConsensusModule.launch(config.consensusModuleContext()).conductorAgentInvoker());
        ClusteredServiceContainer.launch(config.clusteredServiceContext().idleStrategySupplier(() -> this));
    }

    /** The components wait for each other while they start, so each has a thread until the first request. */
    private Component launch(Supplier<AgentInvoker> create) {
        var created = new CompletableFuture<AgentInvoker>();
        Thread starter = Thread.ofPlatform().start(() -> {
            AgentInvoker agent = create.get();
            created.complete(agent);
            while (!service.hasRequests)
                if (agent.invoke() == 0) LockSupport.parkNanos(STARTING_PAUSE_NS);
        });
        return new Component(starter, created);
    }

    /** The service's thread calls this method after each of its turns. */
    @Override
    public void idle(int work) {
        hasOneThread = hasOneThread || service.hasRequests && !network.starter.isAlive()
            && !archive.starter.isAlive() && !consensus.starter.isAlive();
        if (!hasOneThread) {
            if (work == 0) LockSupport.parkNanos(STARTING_PAUSE_NS);
            return;
        }
        // The driver reads few datagrams in a turn. Repeating the turn lets one sync cover them all.
        for (int turn = 0, done = 1; done > 0 && turn < NETWORK_TURNS_MAX; turn++, work += done)
            done = network.invoke() + consensus.invoke();
        rest.idle(work + archive.invoke());
    }

    @Override
    public void idle() {
        idle(0);
    }

    @Override
    public void reset() {
        rest.reset();
    }
}
