package applications;

import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.hdfs.tools.DFSZKFailoverController;
import org.apache.hadoop.hdfs.tools.NNHAServiceTarget;

/** One name node of a pair, with its failover controller. For each item, it must win a new election and create a directory. */
public final class Main extends Driver {
    private Configuration settings;
    private NameNode nameNode;

    @Override
    void start() throws Exception {
        settings = new HdfsConfiguration();
        load("hadoop.properties").forEach((key, value) -> settings.set((String) key, (String) value));
        settings.set("fs.defaultFS", "hdfs://demo");
        settings.set("dfs.nameservices", "demo");
        settings.set("dfs.ha.namenodes.demo", "one,two");
        settings.set("dfs.ha.namenode.id", "one");
        for (String id : List.of("one", "two")) {
            settings.set("dfs.namenode.rpc-address.demo." + id, "127.0.0.1:" + freePort());
            settings.set("dfs.namenode.http-address.demo." + id, "127.0.0.1:" + freePort());
        }
        settings.set("dfs.namenode.name.dir", uri("names"));
        settings.set("dfs.namenode.shared.edits.dir", uri("edits"));
        settings.set("dfs.ha.fencing.methods", "shell(true)");
        settings.setBoolean("dfs.ha.automatic-failover.enabled", true);
        settings.setInt("dfs.ha.zkfc.port", freePort());
        NameNode.format(new Configuration(settings));
        nameNode = new NameNode(new Configuration(settings));
        equal(runController("-formatZK"), 0);
        new Thread(() -> Runtime.getRuntime().halt(runController())).start();
    }

    private int runController(String... arguments) {
        try {
            return DFSZKFailoverController.create(settings).run(arguments);
        } catch (Exception error) {
            error.printStackTrace();
            return 1;
        }
    }

    @Override
    void work(String item) throws Exception {
        awaitActive();
        new NNHAServiceTarget(settings, "demo", "one").getZKFCProxy(settings, 60_000).cedeActive(0);
        awaitActive();
        equal(nameNode.getRpcServer().mkdirs("/" + item, FsPermission.getDirDefault(), false), true);
    }

    /** Polls until the caller's deadline ends the process. */
    private void awaitActive() throws InterruptedException {
        while (!nameNode.isActiveState()) {
            Thread.sleep(100);
        }
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
