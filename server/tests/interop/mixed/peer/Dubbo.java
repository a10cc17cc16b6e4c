package peer;

import static java.util.stream.Collectors.joining;

import java.io.Closeable;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.dubbo.common.URL;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.metadata.MetadataInfo;
import org.apache.dubbo.registry.client.DefaultServiceInstance;
import org.apache.dubbo.registry.integration.RegistryDirectory;
import org.apache.dubbo.registry.zookeeper.ZookeeperInstance;
import org.apache.dubbo.registry.zookeeper.ZookeeperRegistry;
import org.apache.dubbo.registry.zookeeper.util.CuratorFrameworkUtils;
import org.apache.dubbo.remoting.zookeeper.curator5.ZookeeperClientManager;
import org.apache.dubbo.rpc.Invoker;
import org.apache.dubbo.rpc.Protocol;
import org.apache.dubbo.rpc.model.ApplicationModel;
import org.apache.dubbo.rpc.service.GenericService;

/**
 * Dubbo's registries by interface and by application.
 *
 * <pre>
 * dubbo providers GROUP INTERFACE URL...   registers the URLs, and returns "HOST:PORT" for each provider that a consumer uses
 * dubbo register BASE NAME HOST            registers an instance of an application with port 80
 * dubbo instances BASE NAME                returns "HOST:PORT=DISABLED" for each instance
 * </pre>
 */
final class Dubbo {
    private static final ApplicationModel APPLICATION = ApplicationModel.defaultModel();

    static {
        APPLICATION.getApplicationConfigManager().setApplication(new ApplicationConfig("interop"));
    }

    private Dubbo() {}

    static synchronized String run(Participant p, String[] c) throws Exception {
        String server = p.client.getZookeeperClient().getCurrentConnectionString();
        URL url = URL.valueOf("zookeeper://" + server + "?file.cache=false&timeout=60000&zookeeper.ensemble.tracker=false&group=" + c[2])
            .setPath("registry").setScopeModel(APPLICATION.getDefaultModule());
        if (c[1].equals("providers")) {
            return providers(p, url, c[3], Arrays.copyOfRange(c, 4, c.length));
        }
        ServiceDiscovery<ZookeeperInstance> discovery = p.own(CuratorFrameworkUtils.buildServiceDiscovery(p.client, c[2]));
        discovery.start();
        if (c[1].equals("register")) {
            discovery.registerService(CuratorFrameworkUtils.build(new DefaultServiceInstance(c[3], c[4], 80, APPLICATION)));
            return "";
        }
        return CuratorFrameworkUtils.build(url, discovery.queryForInstances(c[3])).stream().map(i -> {
            i.setServiceMetadata(new MetadataInfo(c[3]));
            return i.getAddress() + "=" + i.toURL("dubbo").getParameter("disabled", false);
        }).sorted().collect(joining(" "));
    }

    private static String providers(Participant p, URL url, String iface, String[] providers) {
        var clients = new ZookeeperClientManager();
        var registry = new ZookeeperRegistry(url, clients);
        p.own((Closeable) () -> {
            registry.destroy();
            clients.destroy();
        });
        for (String provider : providers) {
            registry.register(URL.valueOf(provider).addParameter("interface", iface));
        }
        Map<String, String> parameters = new HashMap<>(Map.of("interface", iface, "side", "consumer", "category", "providers"));
        URL consumer = URL.valueOf("consumer://127.0.0.1/consumer").addParameters(parameters).setScopeModel(url.getScopeModel());
        var directory = new RegistryDirectory<>(GenericService.class,
            url.putAttribute("refer", parameters).putAttribute("CONSUMER_URL", consumer));
        directory.setRegistry(registry);
        directory.setProtocol(fake(Protocol.class, (self, method, args) -> invoker((URL) args[1])));
        directory.buildRouterChain(consumer);
        directory.subscribe(consumer);
        String used = directory.getAllInvokers().stream()
            .map(i -> i.getUrl().getHost().replaceAll("[\\[\\]]", "") + ":" + i.getUrl().getPort()).sorted().collect(joining(" "));
        directory.destroy();
        return used;
    }

    /** Returns an invoker that never connects to its provider. */
    private static Invoker<?> invoker(URL url) {
        return fake(Invoker.class, (self, method, args) -> switch (method.getName()) {
            case "getUrl" -> url;
            case "isAvailable" -> true;
            case "hashCode" -> System.identityHashCode(self);
            case "equals" -> self == args[0];
            default -> null;
        });
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
