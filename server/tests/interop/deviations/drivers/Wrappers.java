import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.I0Itec.zkclient.ZkClient;
import org.I0Itec.zkclient.exception.ZkTimeoutException;
import org.I0Itec.zkclient.serialize.BytesPushThroughSerializer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;

/** The driver for Curator or ZkClient, as the argument specifies. Neither retries. ../libraries.py describes the protocol. */
public class Wrappers {
    private static final Map<String, CuratorFramework> curators = new ConcurrentHashMap<>();
    private static final Map<String, ZkClient> zkClients = new ConcurrentHashMap<>();

    private static String curator(String verb, String name, String argument, int number) throws Exception {
        CuratorFramework client = curators.get(name);
        switch (verb) {
            case "connect" -> {
                // The tracker's read would be the first request that is refused for a missing login.
                client = CuratorFrameworkFactory.builder().connectString(argument).sessionTimeoutMs(number).ensembleTracker(false)
                    .retryPolicy(new RetryNTimes(0, 0)).build();
                curators.put(name, client);
                client.start();
                client.blockUntilConnected();
            }
            case "get" -> {
                return new String(client.getData().forPath(argument));
            }
            case "set" -> client.setData().forPath(argument, new byte[number]);
            case "multi" -> client.transaction().forOperations(client.transactionOp().setData().forPath(argument, new byte[number]));
            case "async" -> {
                CompletableFuture<Integer> done = new CompletableFuture<>();
                client.transaction().inBackground((source, event) -> done.complete(event.getResultCode()))
                    .forOperations(client.transactionOp().setData().forPath(argument, new byte[number]));
                Driver.await(done);
            }
            default -> throw new IllegalArgumentException(verb);
        }
        return "";
    }

    private static String zkClient(String verb, String name, String argument, int number) throws Exception {
        ZkClient client = zkClients.get(name);
        try {
            switch (verb) {
                case "connect" -> zkClients.put(name, new ZkClient(argument, number, 60_000, new BytesPushThroughSerializer(), 0));
                case "get" -> {
                    return new String(client.<byte[]>readData(argument));
                }
                case "set" -> client.writeData(argument, new byte[number]);
                case "multi" -> client.multi(List.of(Op.setData(argument, new byte[number], -1)));
                default -> throw new IllegalArgumentException(verb);
            }
        } catch (ZkTimeoutException e) {
            throw new KeeperException.ConnectionLossException();
        }
        return "";
    }

    public static void main(String[] args) {
        Driver.run(args[0].equals("curator") ? Wrappers::curator : Wrappers::zkClient);
    }
}
