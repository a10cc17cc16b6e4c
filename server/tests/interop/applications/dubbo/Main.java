package applications;

import java.util.HashMap;
import java.util.Map;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.apache.dubbo.rpc.model.ModuleModel;

/** A provider and a consumer. An item is a service that the consumer finds in the registry and calls. */
public final class Main extends Driver {
    public interface Greeter {
        String greet(String name);
    }

    public record Greeting(String text) implements Greeter {
        @Override
        public String greet(String name) {
            return text + name;
        }
    }

    private final Map<String, Greeter> references = new HashMap<>();
    private ModuleModel provider;
    private ModuleModel consumer;

    @Override
    void start() throws Exception {
        System.setProperty("dubbo.properties.file", "dubbo.properties");
        provider = application("provider").service(service("first")).start().getApplicationModel().getDefaultModule();
        consumer = application("consumer").start().getApplicationModel().getDefaultModule();
    }

    private static DubboBootstrap application(String name) throws Exception {
        ApplicationConfig application = new ApplicationConfig(name);
        application.setQosEnable(false);
        return DubboBootstrap.newInstance(new FrameworkModel()).application(application).protocol(new ProtocolConfig("dubbo", freePort()));
    }

    private static ServiceConfig<Greeter> service(String group) {
        ServiceConfig<Greeter> service = new ServiceConfig<>();
        service.setInterface(Greeter.class);
        service.setGroup(group);
        service.setRef(new Greeting(group));
        return service;
    }

    @Override
    void work(String item) {
        ServiceConfig<Greeter> service = service(item);
        service.setScopeModel(provider);
        service.export();

        ReferenceConfig<Greeter> reference = new ReferenceConfig<>(consumer);
        reference.setInterface(Greeter.class);
        reference.setGroup(item);
        reference.setScope("remote");
        reference.setTimeout(30_000);
        references.put(item, reference.get());
        references.forEach((group, greeter) -> equal(greeter.greet(item), group + item));
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
