package peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Iterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.queue.DistributedIdQueue;
import org.apache.curator.framework.recipes.queue.DistributedPriorityQueue;
import org.apache.curator.framework.recipes.queue.DistributedQueue;
import org.apache.curator.framework.recipes.queue.QueueBuilder;
import org.apache.curator.framework.recipes.queue.QueueConsumer;
import org.apache.curator.framework.recipes.queue.QueueSerializer;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.framework.state.ConnectionState;

/** The producer and the consumer of one participant. */
final class Queues implements QueueConsumer<String>, QueueSerializer<String> {
    private final Participant owner;
    private final BlockingQueue<String> delivered = new LinkedBlockingQueue<>();
    private final Semaphore acknowledged = new Semaphore(0);
    private boolean consuming;

    Queues(Participant owner) {
        this.owner = owner;
    }

    void put(String[] c) throws Exception {
        QueueBuilder<String> builder = QueueBuilder.builder(owner.client, null, this, c[2]).putInBackground(false);
        switch (c[1]) {
            case "simple" -> new SimpleDistributedQueue(owner.client, c[2]).offer(serialize(c[3]));
            case "locking" -> {
                DistributedQueue<String> queue = owner.own(builder.buildQueue());
                queue.start();
                Iterator<String> items = Arrays.asList(c).subList(3, c.length).iterator();
                queue.putMulti(() -> items.hasNext() ? items.next() : null);
            }
            case "priority" -> {
                DistributedPriorityQueue<String> queue = owner.own(builder.buildPriorityQueue(0));
                queue.start();
                queue.put(c[3], Integer.parseInt(c[4]));
            }
            case "id" -> {
                DistributedIdQueue<String> queue = owner.own(builder.buildIdQueue());
                queue.start();
                queue.put(c[3], c[4]);
            }
            default -> throw new IllegalArgumentException("unknown recipe " + c[1]);
        }
    }

    String take(String recipe, String path) throws Exception {
        if (recipe.equals("simple")) {
            return deserialize(new SimpleDistributedQueue(owner.client, path).take());
        }
        if (!consuming) {
            owner.own(QueueBuilder.builder(owner.client, this, this, path).lockPath(path + "-locks").buildQueue()).start();
            consuming = true;
        }
        return delivered.take();
    }

    void ack() {
        acknowledged.release();
    }

    /** Curator keeps the item's lock until this method returns. */
    @Override
    public void consumeMessage(String message) throws InterruptedException {
        delivered.add(message);
        acknowledged.acquire();
    }

    @Override
    public void stateChanged(CuratorFramework client, ConnectionState state) {
        // The tests do not break connections.
    }

    @Override
    public byte[] serialize(String item) {
        return item.getBytes(UTF_8);
    }

    @Override
    public String deserialize(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
