package clients;

import static interop.Check.equal;
import static interop.Check.eventually;
import static interop.Check.raises;
import static interop.Check.that;

import interop.Proxy;
import interop.Scope;
import interop.Suite;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;

/** Who gets in with which credential, as whom, and what is seen by those who don't. */
final class Logins {
    private Logins() {}

    private static final String NO_SASL = null;
    private static final String PLAINTEXT = null;
    private static final String NO_CERTIFICATE = "";

    static void register(Suite suite) {
        String sasl = "sasl:amy";
        String x509 = "x509:CN=amy,O=interop";
        welcome(suite, "sasl", Client.OPEN, "Amy", PLAINTEXT, sasl);
        welcome(suite, "sasl_super", Client.OPEN, "Boss", PLAINTEXT, "sasl:boss", "super:");
        welcome(suite, "tls_jks", Client.OPEN_TLS, NO_SASL, "amy.jks", x509);
        welcome(suite, "tls_pkcs12", Client.OPEN_TLS, NO_SASL, "amy.p12", x509);
        welcome(suite, "tls_pem", Client.OPEN_TLS, NO_SASL, "amy.pem", x509);
        welcome(suite, "tls_super", Client.OPEN_TLS, NO_SASL, "boss.pem", "super:", "x509:CN=boss,O=interop");
        welcome(suite, "tls_and_sasl", Client.OPEN_TLS, "Amy", "amy.jks", sasl, x509);
        welcome(suite, "sasl_required", Client.CLOSED, "Amy", PLAINTEXT, sasl);
        welcome(suite, "sasl_required_tls", Client.CLOSED_TLS, "Amy", "amy.p12", sasl, x509);
        welcome(suite, "unified_tls", Client.UNIFIED, NO_SASL, "amy.pem", x509);

        failsLogin(suite, "sasl_wrong_password", Client.OPEN, "WrongPassword", PLAINTEXT);
        failsLogin(suite, "sasl_unknown_user", Client.OPEN, "UnknownUser", PLAINTEXT);
        failsLogin(suite, "tls_and_wrong_password", Client.OPEN_TLS, "WrongPassword", "amy.jks");
        failsLogin(suite, "sasl_required_wrong_password", Client.CLOSED, "WrongPassword", PLAINTEXT);

        sentAway(suite, "sasl_required_none", Client.CLOSED, NO_SASL, PLAINTEXT);
        sentAway(suite, "sasl_required_certificate_alone", Client.CLOSED_TLS, NO_SASL, "amy.jks");
        sentAway(suite, "enforced_none", Client.UNIFIED, NO_SASL, PLAINTEXT);
        sentAway(suite, "enforced_other_scheme", Client.UNIFIED, "Amy", PLAINTEXT);
        suite.test("enforced_digest", Logins::enforcedDigest);
        suite.test("tls_unusual_subject", Logins::unusualSubject);
        suite.test("login_again_after_a_broken_connection", Logins::again);

        neverConnects(suite, "tls_without_certificate", Client.OPEN_TLS, NO_CERTIFICATE, "authority.pem");
        neverConnects(suite, "tls_stranger", Client.OPEN_TLS, "stranger.pem", "authority.pem");
        neverConnects(suite, "tls_server_is_a_stranger", Client.OPEN_TLS, "amy.jks", "other.pem");
        neverConnects(suite, "unified_tls_stranger", Client.UNIFIED, "stranger.pem", "authority.pem");
        neverConnects(suite, "plaintext_at_the_tls_port", Client.OPEN_TLS, PLAINTEXT, "authority.pem");
        neverConnects(suite, "tls_at_the_plaintext_port", Client.OPEN, "amy.jks", "authority.pem");
    }

    private static void welcome(Suite suite, String name, String server, String section, String keyStore, String... who) {
        suite.test(name, scope -> equal(Client.connect(scope, server, section, keyStore).who(), List.of(who), "identities"));
    }

    private static void failsLogin(Suite suite, String name, String server, String section, String keyStore) {
        suite.test(name, scope -> {
            Client client = Client.start(scope, server, section, keyStore);
            client.awaitFailedLogin();
            raises(KeeperException.AuthFailedException.class, () -> client.zk.exists("/", false));
        });
    }

    private static void sentAway(Suite suite, String name, String server, String section, String keyStore) {
        suite.test(name, scope -> {
            Client client = Client.connect(scope, server, section, keyStore);
            // Over TLS the end of the connection may be seen before the answer; then it is tried again.
            eventually(() -> {
                KeeperException error = raises(KeeperException.class, () -> client.zk.exists("/", false));
                that(error.code() == Code.SESSIONCLOSEDREQUIRESASLAUTH || error.code() == Code.CONNECTIONLOSS, error.toString());
                return error.code() == Code.SESSIONCLOSEDREQUIRESASLAUTH;
            }, "being told that authentication is required");
        });
    }

    private static void neverConnects(Suite suite, String name, String server, String keyStore, String trustStore) {
        suite.test(name, scope -> {
            Client client = Client.start(scope, server, NO_SASL, keyStore, trustStore);
            raises(KeeperException.ConnectionLossException.class, () -> client.zk.exists("/", false));
        });
    }

    private static void enforcedDigest(Scope scope) throws Exception {
        Client client = Client.connect(scope, Client.UNIFIED, NO_SASL, PLAINTEXT);
        client.zk.addAuthInfo("digest", "amy:pw".getBytes());
        equal(client.who(), List.of("digest:amy"), "identities");
    }

    /** ACLs hold subjects as Java writes them. */
    private static void unusualSubject(Scope scope) throws Exception {
        X509Certificate certificate;
        try (InputStream file = Files.newInputStream(Path.of(Client.file("unusual.crt")))) {
            certificate = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
        }
        String want = "x509:" + certificate.getSubjectX500Principal().getName();
        equal(Client.connect(scope, Client.OPEN_TLS, NO_SASL, "unusual.pem").who(), List.of(want), "identities");
    }

    /** A session goes on at a new connection, where the client has to prove again who it is. */
    private static void again(Scope scope) throws Exception {
        Proxy proxy = scope.own(new Proxy(Client.OPEN_TLS));
        Client client = Client.connect(scope, proxy.address(), "Amy", "amy.jks");
        client.zk.addAuthInfo("digest", "amy:pw".getBytes());
        List<String> who = client.who();
        long session = client.zk.getSessionId();
        String node = client.zk.create(scope.root, new byte[0], Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
        proxy.drop();
        client.await(KeeperState.Disconnected);
        client.await(KeeperState.SyncConnected);
        client.await(KeeperState.SaslAuthenticated);
        equal(client.who(), who, "identities");
        equal(client.zk.getSessionId(), session, "session");
        client.zk.delete(node, -1);
    }
}
