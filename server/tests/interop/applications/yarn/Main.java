package applications;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.hadoop.ha.HAServiceProtocol.HAServiceState;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.yarn.api.protocolrecords.GetNewApplicationRequest;
import org.apache.hadoop.yarn.api.protocolrecords.KillApplicationRequest;
import org.apache.hadoop.yarn.api.protocolrecords.SubmitApplicationRequest;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ApplicationSubmissionContext;
import org.apache.hadoop.yarn.api.records.ContainerLaunchContext;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMApp;
import org.apache.hadoop.yarn.server.resourcemanager.rmapp.RMAppState;
import org.apache.hadoop.yarn.server.resourcemanager.scheduler.fifo.FifoScheduler;
import org.apache.hadoop.yarn.util.Records;

/**
 * Two resource managers. An item is an application that must survive a failover and a restart. Each new manager fences the state store
 * with a new password. The standby runs only for the failover, so that no running manager is fenced and every logged refusal is a failure.
 */
public final class Main extends Driver {
    private String activeId = "one";
    private ResourceManager active;

    @Override
    void start() {
        DefaultMetricsSystem.setMiniClusterMode(true); // permits two managers in one process
    }

    private static ResourceManager startManager(String id) throws Exception {
        YarnConfiguration settings = new YarnConfiguration();
        load("yarn.properties").forEach((key, value) -> settings.set((String) key, (String) value));
        settings.setBoolean("yarn.resourcemanager.ha.enabled", true);
        settings.set("yarn.resourcemanager.cluster-id", "demo");
        settings.set("yarn.resourcemanager.ha.rm-ids", "one,two");
        settings.set("yarn.resourcemanager.ha.id", id);
        for (String each : List.of("one", "two")) {
            for (String key : YarnConfiguration.getServiceAddressConfKeys(settings)) {
                settings.set(key + "." + each, "127.0.0.1:0");
            }
        }
        settings.set("yarn.resourcemanager.scheduler.class", FifoScheduler.class.getName());
        settings.setInt("yarn.resourcemanager.max-completed-applications", 1); // so that managers delete the nodes of earlier ones
        settings.set("yarn.node-attribute.fs-store.root-dir", uri("attributes"));
        ResourceManager manager = new ResourceManager() {
            @Override
            protected void startWepApp() {} // the web pages do not use the ensemble
        };
        manager.init(settings);
        manager.start();
        return manager;
    }

    @Override
    void work(String item) throws Exception {
        ensureActive();
        ApplicationId id = submit(item);
        await("the application is stored", () -> application(id).getState() == RMAppState.ACCEPTED);

        failOver();
        equal(active.getRMContext().getRMApps().containsKey(id), true);

        active.stop();
        active = null;
        ensureActive();
        equal(active.getRMContext().getRMApps().containsKey(id), true);

        active.getClientRMService().forceKillApplication(KillApplicationRequest.newInstance(id));
        await("the application's end is stored", () -> application(id).getState() == RMAppState.KILLED);
    }

    private void failOver() throws Exception {
        String standbyId = activeId.equals("one") ? "two" : "one";
        ResourceManager standby = startManager(standbyId);
        active.stop();
        active = standby;
        activeId = standbyId;
        ensureActive();
    }

    private void ensureActive() throws Exception {
        if (active == null) {
            active = startManager(activeId);
        }
        await("the manager is active", () -> active.getRMContext().getHAServiceState() == HAServiceState.ACTIVE);
    }

    /** Submits an unmanaged application, which needs no node manager. */
    private ApplicationId submit(String name) throws Exception {
        ApplicationId id = active.getClientRMService().getNewApplication(GetNewApplicationRequest.newInstance()).getApplicationId();
        ApplicationSubmissionContext context = Records.newRecord(ApplicationSubmissionContext.class);
        context.setApplicationId(id);
        context.setApplicationName(name);
        context.setUnmanagedAM(true);
        context.setAMContainerSpec(Records.newRecord(ContainerLaunchContext.class));
        active.getClientRMService().submitApplication(SubmitApplicationRequest.newInstance(context));
        return id;
    }

    private RMApp application(ApplicationId id) {
        return active.getRMContext().getRMApps().get(id);
    }

    /** Gives up after a minute, because a manager that has lost its session drops the requests in progress. */
    private static void await(String event, Callable<Boolean> happened) throws Exception {
        long start = System.nanoTime();
        while (!happened.call()) {
            if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(1)) {
                throw new TimeoutException("waiting until " + event);
            }
            Thread.sleep(100);
        }
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
