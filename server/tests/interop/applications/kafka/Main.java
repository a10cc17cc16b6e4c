package applications;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import kafka.server.KafkaConfig;
import kafka.server.KafkaServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import scala.Option;

/** A broker. An item is a topic with one message. */
public final class Main extends Driver {
    private Map<String, Object> client;

    @Override
    void start() throws Exception {
        String address = "127.0.0.1:" + freePort();
        Properties settings = load("kafka.properties");
        settings.put("listeners", "PLAINTEXT://" + address);
        settings.put("log.dirs", "data");
        new KafkaServer(KafkaConfig.fromProps(settings), Time.SYSTEM, Option.empty(), false).startup();
        client = Map.of("bootstrap.servers", address);
    }

    @Override
    void work(String item) throws Exception {
        try (var admin = Admin.create(client);
             var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
             var consumer = new KafkaConsumer<>(client, new StringDeserializer(), new StringDeserializer())) {
            admin.createTopics(List.of(new NewTopic(item, 1, (short) 1))).all().get();
            producer.send(new ProducerRecord<>(item, item)).get();
            consumer.assign(List.of(new TopicPartition(item, 0)));
            consumer.seekToBeginning(consumer.assignment());
            equal(consumer.poll(Duration.ofMinutes(1)).iterator().next().value(), item);
        }
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
