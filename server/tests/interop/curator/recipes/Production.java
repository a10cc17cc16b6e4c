package recipes;

import static interop.Check.equal;
import static interop.Check.that;

import interop.Check;
import interop.Scope;
import interop.Suite;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.server.auth.DigestLoginModule;
import org.apache.zookeeper.server.quorum.flexible.QuorumMaj;

/** Curator with its default settings on an ensemble from troupe init. Applications such as Flink exit on any unhandled error. */
final class Production {
    /** The other tests' clients look for the section Client, and so do not log in. */
    private static final String LOGIN_SECTION = "Production";

    private Production() {}

    static void register(Suite suite) {
        suite.test("no_unhandled_error_after_troupe_init", Production::noUnhandledError, "troupe", "loopbacks");
    }

    private static void noUnhandledError(Scope scope) throws Exception {
        String servers = startEnsemble(scope);
        CuratorFramework client = scope.own(CuratorFrameworkFactory.builder()
            .connectString(servers).retryPolicy(new RetryNTimes(10, 200)).zkClientConfig(adminSettings()).build());
        List<String> errors = new CopyOnWriteArrayList<>();
        client.getUnhandledErrorListenable().addListener((message, error) -> errors.add(message + ": " + error));
        client.start();

        InterProcessMutex lock = new InterProcessMutex(client, scope.root);
        that(lock.acquire(Check.WAIT_SECONDS, TimeUnit.SECONDS), "the lock is acquired");
        lock.release();

        // Curator has requested the members when it connected, and callbacks run in order.
        CompletableFuture<Void> synced = new CompletableFuture<>();
        client.sync().inBackground((ignored, event) -> synced.complete(null)).forPath("/");
        Check.await(synced);
        equal(errors, List.of(), "unhandled errors");
        String current = client.getZookeeperClient().getCurrentConnectionString();
        equal(Set.of(current.split(",")), Set.of(servers.split(",")), "the addresses that Curator uses");

        // Curator does not show that it has read a list without client addresses, so the test also calls its parser directly.
        Properties members = new Properties();
        members.load(new ByteArrayInputStream(client.getConfig().forEnsemble()));
        equal(new QuorumMaj(members).getAllMembers().size(), 3, "the number of members");
    }

    /** Starts an ensemble that stops with the test, and returns its connection string. */
    private static String startEnsemble(Scope scope) throws Exception {
        ProcessBuilder command = new ProcessBuilder(System.getProperty("interop.production"));
        Process process = command.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        scope.own(() -> {
            process.getOutputStream().close();
            process.waitFor();
        });
        String servers = process.inputReader().readLine();
        that(servers != null, "the ensemble has started");
        return servers;
    }

    private static ZKClientConfig adminSettings() throws Exception {
        Path admin = Path.of(System.getenv("INTEROP_TMP"), "prod", "admin");
        Map<String, String> user = Map.of("username", "admin", "password", Files.readString(admin.resolve("password")).strip());
        AppConfigurationEntry login = new AppConfigurationEntry(DigestLoginModule.class.getName(), LoginModuleControlFlag.REQUIRED, user);
        Configuration.setConfiguration(new Configuration() {
            @Override
            public AppConfigurationEntry[] getAppConfigurationEntry(String section) {
                return section.equals(LOGIN_SECTION) ? new AppConfigurationEntry[] {login} : null;
            }
        });
        ZKClientConfig settings = new ZKClientConfig();
        settings.setProperty("zookeeper.sasl.clientconfig", LOGIN_SECTION);
        settings.setProperty("zookeeper.fips-mode", "false");
        settings.setProperty("zookeeper.client.secure", "true");
        settings.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        settings.setProperty("zookeeper.ssl.trustStore.location", admin.resolve("member-ca.pem").toString());
        return settings;
    }
}
