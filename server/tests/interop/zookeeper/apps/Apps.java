package apps;

import static interop.Check.await;
import static interop.Check.equal;
import static interop.Check.eventually;
import static interop.Check.that;

import interop.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.Watcher.Event.EventType;

/**
 * Recipes at work while the servers behind them change. Each argument is a connection string, for a client of its own. It prints "ready"
 * once all are at work, and after a line on standard input either "well" or what is wrong.
 */
public final class Apps {
    private static final int SESSION_MS = 60_000;
    private static final int WATCHES = 60;

    private final List<App> apps = new ArrayList<>();
    private final AtomicBoolean ended = new AtomicBoolean();

    private Apps() {}

    public static void main(String[] hosts) {
        int code = 1;
        try {
            Apps all = new Apps();
            all.start(hosts);
            say("ready");
            System.in.read();
            all.finish();
            say("well");
            code = 0;
        } catch (Throwable wrong) {
            wrong.printStackTrace(System.out);
            System.out.flush();
        }
        Runtime.getRuntime().halt(code);
    }

    private static void say(String word) {
        System.out.println(word);
        System.out.flush();
    }

    /** One application: a client and what it knows. */
    private static final class App {
        final String name;
        final CuratorFramework client;
        final AtomicInteger breaks = new AtomicInteger();
        final AtomicInteger lost = new AtomicInteger();
        final AtomicIntegerArray events = new AtomicIntegerArray(WATCHES);
        final InterProcessMutex mutex;
        final LeaderLatch latch;
        final CuratorCache cache;
        CompletableFuture<Integer> writing;
        long session;

        App(String name, String hosts) throws Exception {
            this.name = name;
            // A client that follows /zookeeper/config forgets the addresses of the servers that are to come.
            client = CuratorFrameworkFactory.builder().ensembleTracker(false).connectString(hosts).sessionTimeoutMs(SESSION_MS)
                .connectionTimeoutMs(10_000).retryPolicy(new RetryNTimes(200, 100)).build();
            client.getConnectionStateListenable().addListener((ignored, state) -> {
                if (state == ConnectionState.SUSPENDED) {
                    breaks.incrementAndGet();
                } else if (state == ConnectionState.LOST) {
                    lost.incrementAndGet();
                }
            });
            client.start();
            that(client.blockUntilConnected((int) Check.WAIT_SECONDS, TimeUnit.SECONDS), name + " is connected");
            session = client.getZookeeperClient().getZooKeeper().getSessionId();
            mutex = new InterProcessMutex(client, "/apps/mutex");
            latch = new LeaderLatch(client, "/apps/latch", name);
            cache = CuratorCache.build(client, "/apps/tree");
        }

        /** Sets a watch that fires once on each node that is watched. */
        void watch() throws Exception {
            client.sync().forPath("/");
            for (int i = 0; i < WATCHES; i++) {
                int number = i;
                client.getZookeeperClient().getZooKeeper().getData("/apps/watched/" + i, event -> {
                    if (event.getType() != EventType.None) {
                        events.incrementAndGet(number);
                    }
                }, null);
            }
        }

        /** Waits until the cache has the last of what was written. */
        void knows(Map<String, String> written) throws Exception {
            eventually(() -> written.keySet().stream().allMatch(path -> written.get(path).equals(
                cache.get(path).map(node -> new String(node.getData())).orElse(null))), "the cache of " + name + " has " + written);
        }

        /** Counts in a node of its own; returns the last number that was acknowledged. */
        int write(AtomicBoolean ended) throws Exception {
            int count = 0;
            for (; !ended.get(); TimeUnit.MILLISECONDS.sleep(4)) {
                client.create().orSetData().forPath("/apps/tree/" + name, Integer.toString(count + 1).getBytes());
                count++;
            }
            return count;
        }
    }

    private void start(String[] hosts) throws Exception {
        for (String address : hosts) {
            apps.add(new App("app" + apps.size(), address));
        }
        CuratorFramework first = apps.get(0).client;
        for (String path : List.of("/apps", "/apps/tree", "/apps/watched", "/apps/mutex", "/apps/latch")) {
            first.create().forPath(path, new byte[0]);
        }
        for (int i = 0; i < WATCHES; i++) {
            first.create().forPath("/apps/watched/" + i, new byte[0]);
        }
        apps.get(0).mutex.acquire();
        for (App app : apps) {
            app.watch();
            app.cache.start();
            app.latch.start();
            eventually(() -> apps.get(0).latch.hasLeadership(), "the first one leads");
            app.writing = Check.spawn(() -> app.write(ended));
        }
        for (App app : apps.subList(1, apps.size())) {
            Check.spawn(() -> {
                app.mutex.acquire();
                return null;
            });
        }
        Check.spawn(this::change);
    }

    /** Changes the first half of what is watched, one node after the other. */
    private Void change() throws Exception {
        for (int i = 0; i < WATCHES / 2 && !ended.get(); TimeUnit.MILLISECONDS.sleep(100), i++) {
            set(i);
        }
        return null;
    }

    /** Changes a node once, even if the answer to the first try gets lost. */
    private void set(int number) throws Exception {
        apps.get(0).client.setData().idempotent().withVersion(0).forPath("/apps/watched/" + number, "changed".getBytes());
    }

    private void finish() throws Exception {
        ended.set(true);
        Map<String, String> written = new TreeMap<>();
        for (App app : apps) {
            written.put("/apps/tree/" + app.name, Integer.toString(await(app.writing)));
        }
        for (App app : apps) {
            equal(app.lost.get(), 0, "sessions that " + app.name + " has lost");
            equal(app.client.getZookeeperClient().getZooKeeper().getSessionId(), app.session, "session of " + app.name);
            app.knows(written);
        }
        leaders();
        locks();
        watches();
    }

    /** The first one has been the leader all the time, and is again after a break. */
    private void leaders() throws Exception {
        eventually(() -> apps.get(0).latch.hasLeadership(), "the first one leads still");
        for (App app : apps) {
            equal(app.latch.getLeader().getId(), apps.get(0).latch.getId(), "leader that " + app.name + " knows");
            equal(app.latch.hasLeadership(), app == apps.get(0), "leadership of " + app.name);
        }
    }

    /** The lock is where it was, and goes on to another when its owner lets it go. */
    private void locks() throws Exception {
        List<App> others = apps.subList(1, apps.size());
        that(apps.get(0).mutex.isAcquiredInThisProcess(), "the first one has the lock still");
        that(others.stream().noneMatch(app -> app.mutex.isAcquiredInThisProcess()), "another one has the lock, too");
        apps.get(0).mutex.release();
        eventually(() -> others.isEmpty() || others.stream().filter(app -> app.mutex.isAcquiredInThisProcess()).count() == 1, "the next one has the lock");
    }

    /** Each watch has fired once: some during the change of servers, the others now. */
    private void watches() throws Exception {
        for (int i = 0; i < WATCHES; i++) {
            if (apps.get(0).client.checkExists().forPath("/apps/watched/" + i).getVersion() == 0) {
                set(i);
            }
        }
        for (App app : apps) {
            eventually(() -> fired(app).equals(Set.of(1)), "each watch of " + app.name + " has fired once, not " + fired(app));
        }
    }

    private static Set<Integer> fired(App app) {
        Set<Integer> times = new java.util.TreeSet<>();
        for (int i = 0; i < WATCHES; i++) {
            times.add(app.events.get(i));
        }
        return times;
    }
}
