package recipes;

import static interop.Check.equal;
import static interop.Check.eventually;
import static interop.Check.that;

import interop.Check;
import interop.Scope;
import interop.Suite;
import java.io.BufferedReader;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.nodes.PersistentNode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.data.Stat;

/** Recipes at work while the data of their ensemble are replaced by a backup. */
final class Restores {
    private Restores() {}

    static void register(Suite suite) {
        suite.test("restore_of_a_running_ensemble", Restores::restore, "troupe");
    }

    /** Starts an ensemble of three that ends with the test; returns its addresses for clients and those for HTTP. */
    private static List<String> three(Scope scope) throws Exception {
        Process process = new ProcessBuilder(System.getProperty("interop.three")).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        scope.own(() -> {
            process.getOutputStream().close();
            process.waitFor();
        });
        BufferedReader out = process.inputReader();
        return List.of(out.readLine(), out.readLine());
    }

    private static void troupe(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(System.getenv("INTEROP_BINARY")));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes());
        equal(process.waitFor(), 0, "exit code of " + command + ", which says " + said);
    }

    private static CuratorFramework client(Scope scope, String servers) throws Exception {
        return Curator.connect(scope, servers, Curator.SESSION_MS);
    }

    private static long session(CuratorFramework client) throws Exception {
        return client.getZookeeperClient().getZooKeeper().getSessionId();
    }

    private static long leaders(List<LeaderLatch> latches) {
        return latches.stream().filter(LeaderLatch::hasLeadership).count();
    }

    /** Waits until a cache has exactly these nodes below /app, each as name=data. */
    private static void shows(CuratorCache cache, String... nodes) throws Exception {
        eventually(() -> cache.stream().filter(node -> node.getPath().startsWith("/app/"))
            .map(node -> node.getPath().substring("/app/".length()) + "=" + new String(node.getData()))
            .collect(Collectors.toSet()).equals(Set.of(nodes)), "the cache has " + List.of(nodes));
    }

    private static void restore(Scope scope) throws Exception {
        List<String> ensemble = three(scope);
        String servers = ensemble.get(0);
        String http = ensemble.get(1).split(",")[0];
        String backup = System.getenv("INTEROP_TMP") + File.separator + "curator.backup";

        CuratorFramework writer = client(scope, servers);
        CuratorFramework user = client(scope, servers);
        CuratorCache cache = scope.own(CuratorCache.build(user, "/app"));
        cache.start();
        writer.create().forPath("/app");
        // The cache reads a node's children again only if their counter differs from the one that it has read, so it depends on the restore
        // raising that counter.
        eventually(() -> cache.get("/app").isPresent(), "the cache has the root");
        for (String path : List.of("/app/kept", "/app/changed", "/queue", "/ticks")) {
            writer.create().forPath(path, "0".getBytes());
        }
        PersistentNode node = scope.own(new PersistentNode(user, CreateMode.EPHEMERAL, false, "/node", "here".getBytes()));
        node.start();
        that(node.waitForInitialCreate(Check.WAIT_SECONDS, TimeUnit.SECONDS), "the node is made");
        List<LeaderLatch> latches = new ArrayList<>();
        for (CuratorFramework one : List.of(user, client(scope, servers))) {
            LeaderLatch latch = scope.own(new LeaderLatch(one, "/latch", "id" + latches.size()));
            latch.start();
            latches.add(latch);
        }
        eventually(() -> leaders(latches) == 1, "one leader");
        AtomicInteger ticks = new AtomicInteger();
        AtomicBoolean ended = new AtomicBoolean();
        CompletableFuture<Void> ticking = Check.spawn(() -> {
            for (; !ended.get(); ticks.incrementAndGet()) {
                writer.setData().forPath("/ticks", String.valueOf(ticks.get() + 1).getBytes());
            }
            return null;
        });

        troupe("backup", "save", backup, "--server", servers, "--admin", http);
        String entry = writer.create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath("/queue/n");
        writer.setData().forPath("/app/changed", "a mistake".getBytes());
        writer.delete().forPath("/app/kept");
        writer.create().forPath("/app/new", "a mistake".getBytes());
        shows(cache, "changed=a mistake", "new=a mistake");
        long session = session(user);

        troupe("backup", "restore", backup, "--yes", "--server", servers, "--admin", http);
        shows(cache, "changed=0", "kept=0");
        eventually(() -> session(user) != session, "a new session");
        eventually(() -> {
            Stat stat = user.checkExists().forPath("/node");
            return stat != null && stat.getEphemeralOwner() == session(user);
        }, "the node is made again");
        eventually(() -> leaders(latches) == 1 && latches.get(0).getParticipants().size() == 2
            && latches.get(0).getLeader().equals(latches.get(1).getLeader()), "one leader again, and both take part");
        that(writer.create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath("/queue/n").compareTo(entry) > 0, "the next entry is new");
        int before = ticks.get();
        eventually(() -> ticks.get() > before + 10 || ticking.isDone(), "writing goes on");

        // One subtree is restored by writes like any other. Its watches tell of each, and sessions stay.
        long kept = session(user);
        writer.delete().forPath("/app/kept");
        shows(cache, "changed=0");
        troupe("backup", "restore", backup, "--path", "/app", "--yes", "--server", servers, "--admin", http);
        shows(cache, "changed=0", "kept=0");
        equal(session(user), kept, "the session");
        ended.set(true);
        Check.await(ticking);
        equal(new String(Curator.fresh(writer).getData().forPath("/ticks")), String.valueOf(ticks.get()), "the last write");
    }
}
