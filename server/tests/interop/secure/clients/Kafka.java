package clients;

import static interop.Check.equal;
import static interop.Check.raises;

import interop.Scope;
import interop.Suite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import kafka.admin.ZkSecurityMigrator;
import kafka.server.KafkaConfig;
import kafka.server.KafkaServer;
import org.apache.kafka.common.utils.Time;
import org.apache.zookeeper.KeeperException;
import scala.Option;

/** A whole Kafka broker of the last version that keeps its state in ZooKeeper, with the server.properties of its manual. */
final class Kafka {
    private Kafka() {}

    static void register(Suite suite) {
        suite.test("kafka_sasl", Kafka::sasl);
        suite.test("kafka_tls", Kafka::tls);
    }

    private static void sasl(Scope scope) throws Exception {
        broker(scope, Client.OPEN, new Properties(), "sasl:kafka");
        // What was made before zookeeper.set.acl is open until zookeeper-security-migration.sh has run.
        Client boss = Client.connect(scope, Client.OPEN, "Boss", null);
        String old = boss.create(scope.root + "/config/topics/old");
        ZkSecurityMigrator.run(new String[] {"--zookeeper.acl=secure", "--zookeeper.connect=" + Client.OPEN + scope.root});
        equal(boss.ids(old), List.of("sasl:kafka", "world:anyone"), "ids of a node that the migration has found");
    }

    private static void tls(Scope scope) throws Exception {
        Properties properties = new Properties();
        properties.put("zookeeper.ssl.client.enable", "true");
        properties.put("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        properties.put("zookeeper.ssl.keystore.location", Client.file("kafka.p12"));
        properties.put("zookeeper.ssl.keystore.password", Client.STORE_PASSWORD);
        properties.put("zookeeper.ssl.truststore.location", Client.file("trust.jks"));
        properties.put("zookeeper.ssl.truststore.password", Client.STORE_PASSWORD);
        // The section Client of the JAAS file counts for all brokers of this process, so this one is known by both.
        broker(scope, Client.OPEN_TLS, properties, "sasl:kafka", "x509:CN=kafka,O=interop");
    }

    /** Starts a broker in a tree of its own; what it writes there must be its own to write, as zookeeper.set.acl promises. */
    private static void broker(Scope scope, String server, Properties properties, String... owners) throws Exception {
        Path logs = Files.createTempDirectory(Path.of(System.getenv("INTEROP_TMP")), "kafka");
        properties.put("broker.id", "1");
        properties.put("zookeeper.connect", server + scope.root);
        properties.put("zookeeper.set.acl", "true");
        properties.put("listeners", "PLAINTEXT://127.0.0.1:0");
        properties.put("log.dirs", logs.toString());
        KafkaServer broker = new KafkaServer(KafkaConfig.fromProps(properties), Time.SYSTEM, Option.empty(), false);
        scope.own(() -> broker.shutdown());
        broker.startup();
        Client boss = Client.connect(scope, Client.OPEN, "Boss", null);
        Client stranger = Client.connect(scope, Client.OPEN, null, null);
        String registration = scope.root + "/brokers/ids/1";
        List<String> readers = new ArrayList<>(List.of(owners));
        readers.add("world:anyone");
        readers.sort(null);
        equal(boss.ids(registration), readers, "ids of the broker's node");
        equal(boss.ids(scope.root + "/config/users"), List.of(owners), "ids of the node with passwords");
        raises(KeeperException.NoAuthException.class, () -> stranger.zk.setData(registration, new byte[0], -1));
    }
}
