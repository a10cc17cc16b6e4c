package broker;

import static interop.Check.equal;

import interop.Scope;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import kafka.server.KafkaConfig;
import kafka.server.KafkaServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import scala.Option;

/**
 * Runs a Kafka broker in ZooKeeper mode through topic changes, a producer, a consumer group and a restart. The arguments are the broker's
 * port and the ZooKeeper address to use after the restart.
 */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) throws Exception {
        String address = "127.0.0.1:" + arguments[0];
        Path logs = Files.createTempDirectory(Path.of(System.getenv("INTEROP_TMP")), "kafka");
        Map<String, Object> client = Map.of("bootstrap.servers", address);

        KafkaServer broker = start(Scope.server(), address, logs);
        try (Admin admin = Admin.create(client)) {
            admin.createTopics(List.of(new NewTopic("orders", 8, (short) 1), new NewTopic("scratch", 4, (short) 1))).all().get();
            try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("orders", "first")).get();
            }
            consume(address);
            var retention = new AlterConfigOp(new ConfigEntry("retention.ms", "987654321"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "orders"), List.of(retention))).all().get();
            admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(12))).all().get();
        }
        broker.shutdown();

        broker = start(arguments[1], address, logs);
        try (Admin admin = Admin.create(client)) {
            admin.createTopics(List.of(new NewTopic("later", 4, (short) 1))).all().get();
            admin.deleteTopics(List.of("scratch")).all().get();
        }
        broker.shutdown();
        Runtime.getRuntime().halt(0);
    }

    private static KafkaServer start(String zookeeper, String address, Path logs) {
        Properties properties = new Properties();
        properties.put("broker.id", "1");
        properties.put("zookeeper.connect", zookeeper + "/kafka");
        properties.put("listeners", "PLAINTEXT://" + address);
        properties.put("log.dirs", logs.toString());
        properties.put("log.cleaner.enable", "false");
        properties.put("offsets.topic.replication.factor", "1");
        properties.put("offsets.topic.num.partitions", "4");
        properties.put("group.initial.rebalance.delay.ms", "0");
        KafkaServer broker = new KafkaServer(KafkaConfig.fromProps(properties), Time.SYSTEM, Option.empty(), false);
        broker.startup();
        return broker;
    }

    private static void consume(String address) {
        Map<String, Object> settings = Map.of("bootstrap.servers", address, "group.id", "readers", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            equal(consumer.poll(Duration.ofSeconds(60)).count(), 1, "records consumed");
        }
    }
}
