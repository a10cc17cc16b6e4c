package clients;

import static interop.Check.await;
import static interop.Check.equal;
import static interop.Check.raises;

import interop.Scope;
import interop.Suite;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.retry.RetryNTimes;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.ha.ActiveStandbyElector;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.security.SecurityUtil;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.security.token.delegation.ZKDelegationTokenSecretManager;
import org.apache.hadoop.security.token.delegation.web.DelegationTokenManager;
import org.apache.hadoop.util.ZKUtil;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;

/** Hadoop's own classes: the elector of ZKFC, and the delegation tokens that KMS and HttpFS share. */
final class Hadoop {
    private Hadoop() {}

    static void register(Suite suite) {
        suite.test("hadoop_zkfc_digest", scope -> zkfc(scope, Client.OPEN, null));
        suite.test("hadoop_zkfc_digest_over_tls", scope -> zkfc(scope, Client.OPEN_TLS, new SecurityUtil.TruststoreKeystore(tls())));
        suite.test("hadoop_tokens_sasl", Hadoop::tokens);
    }

    /** What core-site.xml says of TLS. */
    private static Configuration tls() {
        Configuration conf = new Configuration(false);
        conf.set("hadoop.zk.ssl.keystore.location", Client.file("amy.jks"));
        conf.set("hadoop.zk.ssl.keystore.password", Client.STORE_PASSWORD);
        conf.set("hadoop.zk.ssl.truststore.location", Client.file("trust.jks"));
        conf.set("hadoop.zk.ssl.truststore.password", Client.STORE_PASSWORD);
        return conf;
    }

    /** Makes a NameNode active, with ha.zookeeper.auth and ha.zookeeper.acl as Hadoop's manual has them. */
    private static void zkfc(Scope scope, String server, SecurityUtil.TruststoreKeystore stores) throws Exception {
        String digest = DigestAuthenticationProvider.generateDigest("hdfs-zkfcs:mypassword");
        List<ACL> acl = ZKUtil.parseACLs("digest:" + digest + ":rwcda");
        Callback callback = new Callback();
        ActiveStandbyElector elector = new ActiveStandbyElector(
                server, Client.SESSION_MS, scope.root, acl, ZKUtil.parseAuth("digest:hdfs-zkfcs:mypassword"), callback, 3, stores);
        scope.own(() -> elector.quitElection(false));
        elector.ensureParentZNode();
        elector.joinElection("nn1".getBytes());
        equal(await(callback.outcome), "active", "outcome of the election");
        Client stranger = Client.connect(scope, Client.OPEN, null, null);
        String lock = scope.root + "/ActiveStandbyElectorLock";
        raises(KeeperException.NoAuthException.class, () -> stranger.get(lock));
        stranger.zk.addAuthInfo("digest", "hdfs-zkfcs:mypassword".getBytes());
        equal(stranger.get(lock), "nn1", "who is active");
        equal(stranger.ids(lock), List.of("digest:" + digest), "ids of the lock");
    }

    private static final class Callback implements ActiveStandbyElector.ActiveStandbyElectorCallback {
        final CompletableFuture<String> outcome = new CompletableFuture<>();

        @Override
        public void becomeActive() {
            outcome.complete("active");
        }

        @Override
        public void becomeStandby() {
            outcome.complete("standby");
        }

        @Override
        public void enterNeutralMode() {}

        @Override
        public void notifyFatalError(String error) {
            outcome.complete(error);
        }

        @Override
        public void fenceOldActive(byte[] data) {}
    }

    /** Makes a token in one process's manager and verifies it in another's; Curator logs in by JAAS. */
    private static void tokens(Scope scope) throws Exception {
        CuratorFramework curator = CuratorFrameworkFactory.builder()
                .connectString(Client.OPEN)
                .retryPolicy(new RetryNTimes(3, 100))
                .aclProvider(new CreatorOnly())
                .build();
        scope.own(curator);
        curator.start();
        Configuration conf = new Configuration(false);
        conf.set(DelegationTokenManager.ENABLE_ZK_KEY, "true");
        conf.set(ZKDelegationTokenSecretManager.ZK_DTSM_ZNODE_WORKING_PATH, scope.root.substring(1));
        ZKDelegationTokenSecretManager.setCurator(curator);
        DelegationTokenManager one = manager(scope, conf);
        DelegationTokenManager two = manager(scope, conf);
        UserGroupInformation amy = UserGroupInformation.createRemoteUser("amy");
        equal(two.verifyToken(one.createToken(amy, "renewer")).getShortUserName(), "amy", "user of the token");
        Client stranger = Client.connect(scope, Client.OPEN, "Amy", null);
        raises(KeeperException.NoAuthException.class, () -> stranger.zk.getChildren(scope.root + "/ZKDTSMRoot/ZKDTSMTokensRoot", false));
    }

    private static DelegationTokenManager manager(Scope scope, Configuration conf) {
        DelegationTokenManager manager = new DelegationTokenManager(conf, new Text("interop"));
        manager.init();
        scope.own(manager::destroy);
        return manager;
    }

    private static final class CreatorOnly implements ACLProvider {
        @Override
        public List<ACL> getDefaultAcl() {
            return Ids.CREATOR_ALL_ACL;
        }

        @Override
        public List<ACL> getAclForPath(String path) {
            return Ids.CREATOR_ALL_ACL;
        }
    }
}
