package peer;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;

/** The lock, lease or leadership of one participant. */
final class Locks {
    private final Participant owner;
    private AutoCloseable held;
    private InterProcessReadWriteLock readWrite;

    Locks(Participant owner) {
        this.owner = owner;
    }

    void acquire(String[] c) throws Exception {
        String path = c[2];
        held = switch (c[1]) {
            case "mutex" -> lock(new InterProcessMutex(owner.client, path));
            case "read" -> lock(new InterProcessReadWriteLock(owner.client, path).readLock());
            case "write" -> lock((readWrite = new InterProcessReadWriteLock(owner.client, path)).writeLock());
            case "semaphore" -> new InterProcessSemaphoreV2(owner.client, path, Integer.parseInt(c[3])).acquire();
            case "election" -> latch(path);
            case "selector" -> select(path);
            default -> throw new IllegalArgumentException("unknown recipe " + c[1]);
        };
    }

    void release() throws Exception {
        held.close();
    }

    void downgrade() throws Exception {
        AutoCloseable read = lock(readWrite.readLock());
        held.close();
        held = read;
    }

    String trySemaphore(String path, int leases) throws Exception {
        try (Lease lease = new InterProcessSemaphoreV2(owner.client, path, leases).acquire(0, SECONDS)) {
            return lease == null ? "full" : "free";
        }
    }

    String leader(String recipe, String path) throws Exception {
        if (recipe.equals("selector")) {
            return selector(path, null, null).getLeader().getId();
        }
        return new LeaderLatch(owner.client, path).getLeader().getId();
    }

    private static AutoCloseable lock(InterProcessLock lock) throws Exception {
        lock.acquire();
        return lock::release;
    }

    private AutoCloseable latch(String path) throws Exception {
        LeaderLatch latch = owner.own(new LeaderLatch(owner.client, path, owner.id));
        latch.start();
        latch.await();
        return latch;
    }

    private AutoCloseable select(String path) throws Exception {
        CountDownLatch leading = new CountDownLatch(1);
        CountDownLatch resign = new CountDownLatch(1);
        LeaderSelector selector = owner.own(selector(path, leading, resign));
        selector.setId(owner.id);
        selector.start();
        leading.await();
        return resign::countDown;
    }

    private LeaderSelector selector(String path, CountDownLatch leading, CountDownLatch resign) {
        return new LeaderSelector(owner.client, path, new LeaderSelectorListenerAdapter() {
            @Override
            public void takeLeadership(CuratorFramework client) throws Exception {
                leading.countDown();
                resign.await();
            }
        });
    }
}
