package clients;

import interop.Check;
import interop.Scope;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/** A client that logs in as a section of the JAAS file says, and the states that its session goes through. */
final class Client implements Watcher {
    /** Servers whose users have their whole name, and such that have short ones. */
    static final String WHOLE = System.getenv("INTEROP_WHOLE");
    static final String SHORT = System.getenv("INTEROP_SHORT");

    private static final int SESSION_MS = 10_000;

    final ZooKeeper zk;
    private final BlockingQueue<KeeperState> states = new LinkedBlockingQueue<>();

    private Client(String server, ZKClientConfig config) throws Exception {
        zk = new ZooKeeper(server, SESSION_MS, this, config);
    }

    /** A client that begins to connect; without a section it doesn't log in. The server is who principal says. */
    static Client start(Scope scope, String server, String section, String principal) throws Exception {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, String.valueOf(section != null));
        if (section != null) {
            config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, section);
        }
        if (principal != null) {
            config.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, principal);
        }
        Client client = new Client(server, config);
        scope.own(client.zk);
        return client;
    }

    /** A client that has logged in, or one without a name that is connected. */
    static ZooKeeper connect(Scope scope, String server, String section) throws Exception {
        Client client = start(scope, server, section, server.equals(SHORT) ? "shortnames/localhost" : null);
        client.await(section == null ? KeeperState.SyncConnected : KeeperState.SaslAuthenticated);
        return client.zk;
    }

    /** Waits for a state, and fails if the client is refused before. */
    void await(KeeperState want) throws Exception {
        for (;;) {
            KeeperState state = states.poll(Check.WAIT_SECONDS, TimeUnit.SECONDS);
            if (state == want) {
                return;
            }
            Check.that(state != null && state != KeeperState.AuthFailed, "state " + state + " instead of " + want);
        }
    }

    @Override
    public void process(WatchedEvent event) {
        if (event.getType() == Event.EventType.None) {
            states.add(event.getState());
        }
    }
}
