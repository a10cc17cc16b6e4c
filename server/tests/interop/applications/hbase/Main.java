package applications;

import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.HBaseConfiguration;
import org.apache.hadoop.hbase.LocalHBaseCluster;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptorBuilder;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.util.Bytes;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;

/** A master and a region server on the local disk. An item is a table with one row, whose client finds the master in the ensemble. */
public final class Main extends Driver {
    private static final byte[] KEY = {'k'};

    private final List<String> tables = new ArrayList<>();
    private Configuration settings;
    private LocalHBaseCluster cluster;

    @Override
    void start() throws Exception {
        settings = HBaseConfiguration.create();
        load("hbase.properties").forEach((key, value) -> settings.set((String) key, (String) value));
        settings.set("hbase.rootdir", uri("data"));
        settings.set("hbase.wal.provider", "filesystem");
        settings.setBoolean("hbase.unsafe.stream.capability.enforce", false);
        for (String server : List.of("hbase.master", "hbase.regionserver")) {
            settings.setInt(server + ".port", 0);
            settings.setInt(server + ".info.port", -1);
        }
        DefaultMetricsSystem.setMiniClusterMode(true);
        cluster = new LocalHBaseCluster(settings);
        cluster.startup();
    }

    @Override
    void work(String item) throws Exception {
        equal(cluster.getLiveMasters().size(), 1);
        equal(cluster.getLiveRegionServers().size(), 1);
        try (var connection = ConnectionFactory.createConnection(settings); var admin = connection.getAdmin()) {
            TableName name = TableName.valueOf(item);
            admin.createTable(TableDescriptorBuilder.newBuilder(name).setColumnFamily(ColumnFamilyDescriptorBuilder.of(KEY)).build());
            connection.getTable(name).put(new Put(KEY).addColumn(KEY, KEY, Bytes.toBytes(item)));
            tables.add(item);
            for (String table : tables) {
                equal(Bytes.toString(connection.getTable(TableName.valueOf(table)).get(new Get(KEY)).value()), table);
            }
        }
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
