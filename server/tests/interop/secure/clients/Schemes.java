package clients;

import static interop.Check.equal;
import static interop.Check.raises;

import interop.Scope;
import interop.Suite;
import java.util.ArrayList;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;

/** What ACLs of each scheme mean to each client. */
final class Schemes {
    private Schemes() {}

    private static final Id SASL = new Id("sasl", "amy");
    private static final Id X509 = new Id("x509", "CN=amy,O=interop");

    static void register(Suite suite) {
        suite.test("acl_sasl", Schemes::sasl);
        suite.test("acl_x509", Schemes::x509);
        suite.test("acl_digest_over_tls", Schemes::digest);
        suite.test("acl_auth_is_everybody_that_one_is", Schemes::auth);
        suite.test("acl_supers_read_all", Schemes::supers);
        suite.test("acl_sasl_name_super", Schemes::nameSuper);
        suite.test("acl_ids_are_checked", Schemes::checkedIds);
    }

    private static void denied(Client client, String path) {
        raises(KeeperException.NoAuthException.class, () -> client.get(path));
    }

    private static void sasl(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN, "Amy", null);
        String node = amy.create(scope.root, SASL);
        equal(amy.get(node), "v", "data");
        denied(Client.connect(scope, Client.OPEN, "Hdfs", null), node);
        denied(Client.connect(scope, Client.OPEN, null, null), node);
        denied(Client.connect(scope, Client.OPEN_TLS, null, "amy.jks"), node);
        amy.zk.delete(node, -1);
    }

    private static void x509(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN_TLS, null, "amy.jks");
        String node = amy.create(scope.root, X509);
        equal(amy.get(node), "v", "data");
        denied(Client.connect(scope, Client.OPEN_TLS, null, "kafka.pem"), node);
        denied(Client.connect(scope, Client.OPEN, "Amy", null), node);
        amy.zk.delete(node, -1);
    }

    private static void digest(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN_TLS, null, "amy.jks");
        String node = amy.create(scope.root, new Id("digest", DigestAuthenticationProvider.generateDigest("amy:pw")));
        denied(amy, node);
        amy.zk.addAuthInfo("digest", "amy:wrong".getBytes());
        denied(amy, node);
        amy.zk.addAuthInfo("digest", "amy:pw".getBytes());
        equal(amy.get(node), "v", "data");
        amy.zk.delete(node, -1);
    }

    private static void auth(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN_TLS, "Amy", "amy.jks");
        amy.zk.addAuthInfo("digest", "amy:pw".getBytes());
        String node = amy.zk.create(scope.root, "v".getBytes(), Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        equal(amy.ids(node), List.of("digest:" + DigestAuthenticationProvider.generateDigest("amy:pw"), "sasl:amy", "x509:CN=amy,O=interop"), "stored ids");
        equal(Client.connect(scope, Client.OPEN, "Amy", null).get(node), "v", "data by SASL alone");
        equal(Client.connect(scope, Client.OPEN_TLS, null, "amy.pem").get(node), "v", "data by the certificate alone");
        amy.zk.delete(node, -1);
    }

    private static void supers(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN, "Amy", null);
        String node = amy.create(scope.root, SASL);
        equal(Client.connect(scope, Client.OPEN, "Boss", null).get(node), "v", "data for SASL's super user");
        equal(Client.connect(scope, Client.OPEN_TLS, null, "boss.pem").get(node), "v", "data for the certificate's super user");
        Client digest = Client.connect(scope, Client.OPEN, null, null);
        digest.zk.addAuthInfo("digest", "super:secret".getBytes());
        equal(digest.get(node), "v", "data for the digest's super user");
        amy.zk.delete(node, -1);
    }

    /** The name super opens what is for others of SASL, as in the JAAS file of Kafka's manual, and nothing else. */
    private static void nameSuper(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN_TLS, "Amy", "amy.jks");
        Client named = Client.connect(scope, Client.OPEN, "Super", null);
        String node = amy.create(scope.root, SASL);
        equal(named.get(node), "v", "data for the name super");
        amy.zk.setACL(node, new ArrayList<>(List.of(new ACL(Perms.ALL, X509))), -1);
        denied(named, node);
        amy.zk.delete(node, -1);
    }

    /** Ids that could never be somebody's are refused; others are stored as they are, and mean whom they name to the letter. */
    private static void checkedIds(Scope scope) throws Exception {
        Client amy = Client.connect(scope, Client.OPEN_TLS, "Amy", "amy.jks");
        amy.create(scope.root);
        List<Id> valid = new ArrayList<>();
        for (String id : List.of("", "AMY", "amy@EXAMPLE", "amy/host@EXAMPLE", "a/b/c", "@R", "*", "a:b")) {
            valid.add(new Id("sasl", id));
        }
        for (String id : List.of("", "CN=amy, O=interop", "cn=amy,o=interop", "O=interop,CN=amy", "CN=amy;O=interop", "CN=a+OU=b", "CN=\"a,b\"",
                "CN=a\\,b", "CN=#1303616d79", "1.2.3=x", "OID.1.2.3=x", "EMAILADDRESS=a@b.c", "SERIALNUMBER=1", "UID=x,DC=y")) {
            valid.add(new Id("x509", id));
        }
        for (Id id : valid) {
            String node = amy.create(scope.root + "/id", id);
            denied(amy, node);
            amy.zk.delete(node, -1);
        }
        for (Id id : List.of(new Id("sasl", "a@b@c"), new Id("sasl", "a/b/c@R"), new Id("x509", "amy"), new Id("x509", "CN=amy,"),
                new Id("x509", "CN=amy,FOO=1"), new Id("x509", "CN=#13"), new Id("digest", "amy"), new Id("super", "boss"), new Id("unknown", "amy"))) {
            raises(KeeperException.InvalidACLException.class, () -> amy.create(scope.root + "/id", id));
        }
        amy.zk.delete(scope.root, -1);
    }
}
