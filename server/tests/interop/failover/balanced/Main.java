package balanced;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;

/**
 * Keeps an ephemeral node with Curator's default settings. The arguments are a load balancer's address and, optionally, USER:PASSWORD.
 * For each line on standard input, it writes to the node, and prints its session's id and its connection string.
 */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) throws Exception {
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder().connectString(arguments[0])
            .retryPolicy(new RetryForever(100));
        if (arguments.length > 1) {
            builder.authorization("digest", arguments[1].getBytes());
        }
        CuratorFramework client = builder.build();
        client.start();
        client.create().withMode(CreateMode.EPHEMERAL).forPath("/balanced");

        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        while (commands.readLine() != null) {
            client.setData().forPath("/balanced");
            client.getConfig().forEnsemble(); // Curator's own request for the members has been answered before this one.
            long session = client.getZookeeperClient().getZooKeeper().getSessionId();
            System.out.println(session + " " + client.getZookeeperClient().getCurrentConnectionString());
        }
        System.exit(0);
    }
}
