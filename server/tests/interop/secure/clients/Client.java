package clients;

import interop.Check;
import interop.Scope;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;

/** A client of ZooKeeper's library with credentials of its own, and the states that its session went through. */
final class Client implements Watcher, AutoCloseable {
    static final String OPEN = System.getenv("INTEROP_OPEN");
    static final String OPEN_TLS = System.getenv("INTEROP_OPEN_TLS");
    static final String CLOSED = System.getenv("INTEROP_CLOSED");
    static final String CLOSED_TLS = System.getenv("INTEROP_CLOSED_TLS");
    static final String UNIFIED = System.getenv("INTEROP_UNIFIED");

    /** No test is about expiry, and a machine may be busy. */
    static final int SESSION_MS = 30_000;

    /** The password of all key stores. */
    static final String STORE_PASSWORD = "store-secret";

    final ZooKeeper zk;
    private final BlockingQueue<KeeperState> states = new LinkedBlockingQueue<>();

    private Client(String server, ZKClientConfig config) throws Exception {
        zk = new ZooKeeper(server, SESSION_MS, this, config);
    }

    /** A file that the suite has made: a key store, a certificate. */
    static String file(String name) {
        return System.getenv("INTEROP_CREDENTIALS") + "/" + name;
    }

    /**
     * A client that begins to connect. It logs in as a section of the JAAS file says, or not at all if that is null, and speaks TLS
     * with this key store, "" for none, or plaintext if that is null.
     */
    static Client start(Scope scope, String server, String section, String keyStore) throws Exception {
        return start(scope, server, section, keyStore, "authority.pem");
    }

    static Client start(Scope scope, String server, String section, String keyStore, String trustStore) throws Exception {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, String.valueOf(section != null));
        if (section != null) {
            config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, section);
        }
        if (keyStore != null) {
            config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
            config.setProperty(ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
            store(config, "trustStore", trustStore);
            if (!keyStore.isEmpty()) {
                store(config, "keyStore", keyStore);
            }
        }
        return scope.own(new Client(server, config));
    }

    private static void store(ZKClientConfig config, String kind, String name) {
        config.setProperty("zookeeper.ssl." + kind + ".location", file(name));
        if (!name.endsWith(".pem")) {
            config.setProperty("zookeeper.ssl." + kind + ".password", STORE_PASSWORD);
        }
    }

    /** The same, connected, and authenticated if it has a section. */
    static Client connect(Scope scope, String server, String section, String keyStore) throws Exception {
        Client client = start(scope, server, section, keyStore);
        client.await(KeeperState.SyncConnected);
        if (section != null) {
            client.await(KeeperState.SaslAuthenticated);
        }
        return client;
    }

    /** Waits for the next state, which must be this one. */
    void await(KeeperState want) throws Exception {
        Check.equal(states.poll(Check.WAIT_SECONDS, TimeUnit.SECONDS), want, "state");
    }

    /** Waits until the login has failed. Over TLS the end of the connection may be seen before the answer; then it is tried again. */
    void awaitFailedLogin() throws Exception {
        for (KeeperState state = null; state != KeeperState.AuthFailed; ) {
            state = states.poll(Check.WAIT_SECONDS, TimeUnit.SECONDS);
            Check.that(state != null && state != KeeperState.SaslAuthenticated, "state " + state + ", want AuthFailed");
        }
    }

    /** Who this client is to the server, without its address. */
    List<String> who() throws Exception {
        List<String> who = new ArrayList<>();
        zk.whoAmI().forEach(info -> who.add(info.getAuthScheme() + ":" + info.getUser()));
        who.removeIf(id -> id.startsWith("ip:"));
        Collections.sort(who);
        return who;
    }

    /** Creates a node whose ACL gives these ids all permissions. */
    String create(String path, Id... ids) throws Exception {
        List<ACL> acl = new ArrayList<>();
        for (Id id : ids) {
            acl.add(new ACL(Perms.ALL, id));
        }
        return zk.create(path, "v".getBytes(), acl.isEmpty() ? Ids.OPEN_ACL_UNSAFE : acl, CreateMode.PERSISTENT);
    }

    /** The ids of a node's ACL as it is stored. */
    List<String> ids(String path) throws Exception {
        List<String> ids = new ArrayList<>();
        zk.getACL(path, new Stat()).forEach(acl -> ids.add(acl.getId().getScheme() + ":" + acl.getId().getId()));
        Collections.sort(ids);
        return ids;
    }

    String get(String path) throws Exception {
        return new String(zk.getData(path, false, null));
    }

    @Override
    public void process(WatchedEvent event) {
        if (event.getType() == Event.EventType.None) {
            states.add(event.getState());
        }
    }

    @Override
    public void close() throws Exception {
        zk.close((int) TimeUnit.SECONDS.toMillis(1));
    }
}
