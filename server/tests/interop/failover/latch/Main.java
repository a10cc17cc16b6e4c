package latch;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;

/**
 * Runs two LeaderLatch participants on one server. ../holder_test.go describes the arguments and the protocol.
 */
public final class Main {
    private static final long WAIT_SECONDS = 30;
    private static final List<String> events = new CopyOnWriteArrayList<>();
    private static final AtomicInteger writes = new AtomicInteger();

    private Main() {}

    private interface Condition {
        boolean holds() throws Exception;
    }

    public static void main(String[] arguments) throws Exception {
        CuratorFramework client = connect(arguments, "first");
        LeaderLatch first = latch(client, "first");
        await(() -> events.contains("first leads"), "the first participant leads");
        LeaderLatch second = latch(connect(arguments, "second"), "second");
        await(() -> second.getParticipants().size() == 2, "the second participant waits");
        client.create().forPath("/curator-counter");
        Thread writer = new Thread(() -> write(client));
        writer.setDaemon(true);
        writer.start();
        System.out.println(events);

        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String command; (command = commands.readLine()) != null;) {
            if (command.equals("release")) {
                first.close();
                await(() -> events.contains("second leads"), "the second participant leads");
            } else {
                int before = writes.get();
                await(() -> writes.get() > before + 1 || !writer.isAlive(), "writes continue");
            }
            System.out.println(events);
        }
        System.exit(0);
    }

    /** Returns a client that neither retries a request nor learns the addresses of the other members. */
    private static CuratorFramework connect(String[] arguments, String name) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(arguments[0]).ensembleTracker(false)
            .sessionTimeoutMs(Integer.parseInt(arguments[1])).retryPolicy(new RetryNTimes(0, 0)).build();
        client.getConnectionStateListenable().addListener((ignored, state) -> {
            if (state != ConnectionState.CONNECTED) { // Curator reports CONNECTED only for the first connection.
                events.add(name + " " + state);
            }
        });
        client.start();
        await(() -> client.getZookeeperClient().isConnected(), name + " connects");
        return client;
    }

    private static LeaderLatch latch(CuratorFramework client, String name) throws Exception {
        LeaderLatch latch = new LeaderLatch(client, "/latch", name);
        latch.addListener(new LeaderLatchListener() {
            @Override
            public void isLeader() {
                events.add(name + " leads");
            }

            @Override
            public void notLeader() {
                events.add(name + " no longer leads");
            }
        });
        latch.start();
        return latch;
    }

    /** Each write expects the version of the previous one, so a lost or repeated write fails. */
    private static void write(CuratorFramework client) {
        try {
            while (true) {
                client.setData().withVersion(writes.get()).forPath("/curator-counter");
                writes.incrementAndGet();
            }
        } catch (Exception e) {
            events.add("write failed: " + e);
        }
    }

    private static void await(Condition condition, String what) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (!condition.holds()) {
            if (System.nanoTime() - deadline > 0) {
                events.add("timed out waiting until " + what);
                return;
            }
            Thread.sleep(10);
        }
    }
}
