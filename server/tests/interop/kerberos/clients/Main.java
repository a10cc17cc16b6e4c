package clients;

import static interop.Check.equal;
import static interop.Check.raises;

import interop.Scope;
import interop.Suite;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.NoAuthException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** ZooKeeper's own client, which logs in by Kerberos. */
public final class Main {
    private Main() {}

    public static void main(String[] words) throws Exception {
        Suite suite = new Suite("java");
        suite.test("java_keytab", scope -> owns(scope, Client.WHOLE, "Alice", "alice@TROUPE.TEST"));
        suite.test("java_kinit", scope -> owns(scope, Client.WHOLE, "Kinit", "alice@TROUPE.TEST"));
        suite.test("java_service", scope -> owns(scope, Client.WHOLE, "Hdfs", "hdfs/localhost@TROUPE.TEST"));
        suite.test("java_short_name", scope -> owns(scope, Client.SHORT, "Alice", "alice"));
        suite.test("java_name_by_rule", scope -> owns(scope, Client.SHORT, "Hdfs", "namenode"));
        suite.test("java_ticket_for_another_service", Main::anotherService);
        suite.runAndExit(6, words);
    }

    /** Makes a node that belongs to a user alone, and looks who else gets at it. */
    private static void owns(Scope scope, String server, String section, String user) throws Exception {
        ZooKeeper owner = Client.connect(scope, server, section);
        owner.create(scope.root, "mine".getBytes(), Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
        equal(owner.getACL(scope.root, null).get(0).getId().toString().trim(), "'sasl,'" + user, "owner");
        equal(owner.getData(scope.root, false, null), "mine".getBytes(), "data for the owner");
        for (String other : new String[] {"Bob", null}) {
            ZooKeeper stranger = Client.connect(scope, server, other);
            raises(NoAuthException.class, () -> stranger.getData(scope.root, false, null));
        }
    }

    /** A ticket proves something to the service alone that it is for. */
    private static void anotherService(Scope scope) throws Exception {
        Client.start(scope, Client.WHOLE, "Alice", "shortnames/localhost").await(KeeperState.AuthFailed);
    }
}
