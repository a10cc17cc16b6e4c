import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;

/** The driver for ZooKeeper's Java client. ../libraries.py describes the protocol. */
public class Driver {
    private static final Map<String, ZooKeeper> sessions = new ConcurrentHashMap<>();

    private static String execute(String verb, String name, String argument, int number) throws Exception {
        ZooKeeper zk = sessions.get(name);
        switch (verb) {
            case "connect" -> {
                CountDownLatch connected = new CountDownLatch(1);
                sessions.put(name, new ZooKeeper(argument, number, event -> connected.countDown()));
                connected.await();
            }
            case "get" -> {
                return new String(zk.getData(argument, false, null));
            }
            case "watch" -> {
                CountDownLatch changed = new CountDownLatch(1);
                zk.getData(argument, event -> {
                    if (event.getPath() != null) {
                        changed.countDown();
                    }
                }, null);
                changed.await();
            }
            case "set" -> zk.setData(argument, new byte[number], -1);
            case "multi" -> zk.multi(List.of(Op.setData(argument, new byte[number], -1)));
            case "async" -> {
                CompletableFuture<Integer> done = new CompletableFuture<>();
                zk.multi(List.of(Op.setData(argument, new byte[number], -1)), (code, path, context, results) -> done.complete(code), null);
                await(done);
            }
            case "auth" -> zk.addAuthInfo("digest", argument.getBytes());
            default -> throw new IllegalArgumentException(verb);
        }
        return "";
    }

    interface Library {
        String execute(String verb, String name, String argument, int number) throws Exception;
    }

    /** Waits for the code of a callback, and throws it if it is an error. */
    static void await(CompletableFuture<Integer> code) throws Exception {
        if (code.get() != 0) {
            throw KeeperException.create(KeeperException.Code.get(code.get()));
        }
    }

    private static void serve(Library library, String[] words) {
        String result;
        try {
            result = "ok " + library.execute(words[1], words[2], words[3], Integer.parseInt(words[4]));
        } catch (KeeperException e) {
            result = "error " + e.code().intValue();
        } catch (Exception e) {
            result = "error " + (e.getCause() instanceof KeeperException cause ? cause.code().intValue() : e);
        }
        System.out.println(words[0] + " " + result);
    }

    static void run(Library library) {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        input.lines().forEach(line -> new Thread(() -> serve(library, line.split(" "))).start());
        System.exit(0);
    }

    public static void main(String[] args) {
        run(Driver::execute);
    }
}
