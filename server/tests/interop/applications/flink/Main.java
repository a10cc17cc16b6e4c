package applications;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.GlobalConfiguration;
import org.apache.flink.runtime.entrypoint.ClusterEntrypoint;
import org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint;
import org.apache.flink.runtime.taskexecutor.TaskExecutorResourceUtils;
import org.apache.flink.runtime.taskexecutor.TaskManagerRunner;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.legacy.SinkFunction;

/** A job manager and a task manager. An item is a job, whose client finds the leader in the ensemble. */
public final class Main extends Driver {
    private static final String LOCAL_SETTINGS = """
        high-availability.storageDir: %s
        execution.target: remote
        jobmanager.rpc.address: localhost
        jobmanager.bind-host: localhost
        taskmanager.host: localhost
        taskmanager.bind-host: localhost
        rest.address: localhost
        rest.bind-address: localhost
        rest.port: %d
        """;

    /** The job's result. The task manager runs in this process. */
    private static volatile String received;

    private static final class Receiver implements SinkFunction<String> {
        @Override
        public void invoke(String value, Context context) {
            received = value;
        }
    }

    private Configuration settings;

    @Override
    void start() throws Exception {
        String local = LOCAL_SETTINGS.formatted(uri("data"), freePort());
        Files.writeString(Path.of("config.yaml"), Files.readString(Path.of("flink.yaml")) + local);
        settings = GlobalConfiguration.loadConfiguration(".");
        Configuration worker = TaskExecutorResourceUtils.adjustForLocalExecution(settings.clone());
        // Both end the process on a fatal error.
        new Thread(() -> ClusterEntrypoint.runClusterEntrypoint(new StandaloneSessionClusterEntrypoint(settings.clone()))).start();
        new Thread(() -> TaskManagerRunner.runTaskManagerProcessSecurely(worker)).start();
    }

    @Override
    void work(String item) throws Exception {
        StreamExecutionEnvironment job = new StreamExecutionEnvironment(settings);
        job.fromData(item).addSink(new Receiver());
        job.executeAsync(item).getJobExecutionResult().get(2, TimeUnit.MINUTES);
        equal(received, item);
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
