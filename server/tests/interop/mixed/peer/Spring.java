package peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.net.URLDecoder;
import java.util.HashMap;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.cloud.zookeeper.discovery.ZookeeperDiscoveryClient;
import org.springframework.cloud.zookeeper.discovery.ZookeeperInstance;
import org.springframework.cloud.zookeeper.discovery.ZookeeperServiceInstanceListSupplier;
import org.springframework.cloud.zookeeper.discovery.dependency.ZookeeperDependencies;
import org.springframework.cloud.zookeeper.serviceregistry.ServiceInstanceRegistration;
import org.springframework.cloud.zookeeper.serviceregistry.ZookeeperServiceRegistry;

/**
 * Spring Cloud Zookeeper's registry and load balancer, without an application context.
 *
 * <pre>
 * spring register BASE NAME HOST [STATUS]   the status is URL-encoded, and the port is 80
 * spring usable BASE NAME                   returns "HOST:PORT=URI" for each instance that the load balancer uses
 * </pre>
 */
final class Spring {
    private Spring() {}

    static String run(Participant p, String[] c) throws Exception {
        var discovery = p.own(ServiceDiscoveryBuilder.builder(ZookeeperInstance.class).client(p.client).basePath(c[2]).build());
        discovery.start();
        String name = c[3];
        if (c[1].equals("register")) {
            var registration = ServiceInstanceRegistration.builder().name(name).address(c[4]).port(80).defaultUriSpec()
                .payload(new ZookeeperInstance(name, name, new HashMap<>())).build();
            var registry = new ZookeeperServiceRegistry(discovery);
            registry.register(registration);
            if (c.length > 5) {
                registry.setStatus(registration, URLDecoder.decode(c[5], UTF_8));
            }
            return "";
        }
        var all = new ZookeeperDiscoveryClient(discovery, null, null).getInstances(name).toArray(ServiceInstance[]::new);
        var usable = new ZookeeperServiceInstanceListSupplier(ServiceInstanceListSuppliers.from(name, all), new ZookeeperDependencies());
        return usable.get().blockFirst().stream()
            .map(i -> i.getHost() + ":" + i.getPort() + "=" + i.getUri()).sorted().collect(joining(" "));
    }
}
