package applications;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.zookeeper.serviceregistry.ServiceInstanceRegistration;
import org.springframework.cloud.zookeeper.serviceregistry.ZookeeperServiceRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/** A web service that registers itself. An item is a further name, under which a client finds the service and checks its health. */
public final class Main extends Driver {
    @EnableAutoConfiguration
    public static class Service {}

    private ApplicationContext context;

    @Override
    void start() {
        context = SpringApplication.run(Service.class, "--spring.config.name=spring-cloud", "--spring.application.name=shop",
            "--server.address=127.0.0.1", "--server.port=0", "--spring.cloud.zookeeper.discovery.instance-host=127.0.0.1",
            "--management.endpoint.health.show-details=always");
    }

    @Override
    void work(String item) {
        ServiceInstance shop = find("shop");
        context.getBean(ZookeeperServiceRegistry.class).register(
            ServiceInstanceRegistration.builder().defaultUriSpec().name(item).address(shop.getHost()).port(shop.getPort()).build());

        // A service that is down responds with 503, which throws an exception.
        JsonNode health = RestClient.create().get().uri(find(item).getUri() + "/actuator/health").retrieve().body(JsonNode.class);
        equal(health.at("/components/zookeeper/status").asString(), "UP");
    }

    private ServiceInstance find(String name) {
        return context.getBean(DiscoveryClient.class).getInstances(name).get(0);
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
