package peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import java.io.Closeable;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.AtomicValue;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.framework.recipes.shared.VersionedValue;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.utils.CloseableUtils;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.UriSpec;

/** One Curator session and its recipes. participant_test.go lists the commands. */
final class Participant {
    /** Runs all commands except close, because Curator's locks belong to a thread. */
    final ExecutorService thread = Executors.newSingleThreadExecutor();

    CuratorFramework client;
    String id;

    private final List<Closeable> resources = new CopyOnWriteArrayList<>();
    private final Locks locks = new Locks(this);
    private final Queues queues = new Queues(this);
    private DistributedDoubleBarrier doubleBarrier;
    private GroupMember member;

    /** Returns the resource, which is closed with the participant. */
    <T extends Closeable> T own(T resource) {
        resources.add(resource);
        return resource;
    }

    /** Closes the session first, so that the recipes cannot clean up, as after a crash. */
    String close() {
        CloseableUtils.closeQuietly(client);
        thread.shutdownNow();
        for (Closeable resource : resources) {
            try {
                resource.close();
            } catch (Exception expected) {
                // The recipe has stopped its threads, but cannot delete its nodes without a session.
            }
        }
        return "";
    }

    String run(String[] c) throws Exception {
        switch (c[0]) {
            case "open" -> open(c[2], c[3]);
            case "acquire" -> locks.acquire(c);
            case "release" -> locks.release();
            case "downgrade" -> locks.downgrade();
            case "set" -> new DistributedBarrier(client, c[1]).setBarrier();
            case "remove" -> new DistributedBarrier(client, c[1]).removeBarrier();
            case "wait" -> new DistributedBarrier(client, c[1]).waitOnBarrier();
            case "enter" -> (doubleBarrier = new DistributedDoubleBarrier(client, c[1], Integer.parseInt(c[2]))).enter();
            case "leave" -> doubleBarrier.leave();
            case "put" -> queues.put(c);
            case "ack" -> queues.ack();
            case "join" -> (member = own(new GroupMember(client, c[1], id, c[2].getBytes(UTF_8)))).start();
            case "register" -> register(c[1], c[2], Integer.parseInt(c[3]), c[4]);
            default -> {
                return query(c);
            }
        }
        return "";
    }

    private String query(String[] c) throws Exception {
        return switch (c[0]) {
            case "try" -> locks.trySemaphore(c[1], Integer.parseInt(c[2]));
            case "leader" -> locks.leader(c[1], c[2]);
            case "add" -> c[1].equals("shared") ? addShared(c[2], Integer.parseInt(c[3])) : addLong(c[2], Long.parseLong(c[3]));
            case "spring" -> Spring.run(this, c);
            case "dubbo" -> Dubbo.run(this, c);
            case "take" -> queues.take(c[1], c[2]);
            case "members" -> member.getCurrentMembers().entrySet().stream()
                .map(e -> e.getKey() + "=" + new String(e.getValue(), UTF_8)).sorted().collect(joining(" "));
            case "instances" -> discovery(c[1]).queryForInstances(c[2]).stream()
                .map(i -> String.join(",", i.getId(), i.getAddress() + ":" + i.getPort(), i.getPayload().zone, i.getServiceType().name()))
                .sorted().collect(joining(" "));
            default -> throw new IllegalArgumentException("unknown command " + c[0]);
        };
    }

    private void open(String address, String id) throws Exception {
        this.id = id;
        // The ensemble tracker would replace the address of the proxy with those of the members.
        client = CuratorFrameworkFactory.builder().connectString(address).ensembleTracker(false).sessionTimeoutMs(30_000)
            .retryPolicy(new RetryForever(20)).build();
        client.start();
        if (!client.blockUntilConnected(60, SECONDS)) {
            throw new IllegalStateException("could not connect to " + address);
        }
    }

    private String addLong(String path, long delta) throws Exception {
        AtomicValue<Long> result = new DistributedAtomicLong(client, path, new RetryForever(1)).add(delta);
        if (!result.succeeded()) {
            throw new IllegalStateException("the addition failed");
        }
        return result.postValue().toString();
    }

    private String addShared(String path, int delta) throws Exception {
        try (SharedCount count = new SharedCount(client, path, 0)) {
            count.start();
            while (true) {
                VersionedValue<Integer> old = count.getVersionedValue();
                if (count.trySetCount(old, old.getValue() + delta)) {
                    return Integer.toString(old.getValue() + delta);
                }
            }
        }
    }

    private ServiceDiscovery<Details> discovery(String base) throws Exception {
        ServiceDiscovery<Details> discovery = own(ServiceDiscoveryBuilder.builder(Details.class).client(client).basePath(base).build());
        discovery.start();
        return discovery;
    }

    private void register(String base, String name, int port, String zone) throws Exception {
        Details details = new Details();
        details.zone = zone;
        discovery(base).registerService(ServiceInstance.<Details>builder().name(name).id(id).address("host.example").port(port)
            .payload(details).uriSpec(new UriSpec("{scheme}://{address}:{port}")).build());
    }
}
