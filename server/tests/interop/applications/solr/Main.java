package applications;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.solr.client.solrj.SolrQuery;
import org.apache.solr.client.solrj.request.CollectionAdminRequest;
import org.apache.solr.common.SolrInputDocument;
import org.apache.solr.common.cloud.SolrZkClient;
import org.apache.solr.embedded.JettyConfig;
import org.apache.solr.embedded.JettySolrRunner;

/** A SolrCloud node. An item is a collection with one document. */
public final class Main extends Driver {
    private static final String NODE = """
        <solr><solrcloud>
          <str name="host">127.0.0.1</str>
          <int name="hostPort">${hostPort}</int>
          <str name="hostContext">solr</str>
          <str name="zkCredentialsProvider">${zkCredentialsProvider:}</str>
          <str name="zkCredentialsInjector">${zkCredentialsInjector:}</str>
        </solrcloud></solr>
        """;
    private static final String CONFIG = """
        <config>
          <luceneMatchVersion>LATEST</luceneMatchVersion>
          <schemaFactory class="ClassicIndexSchemaFactory"/>
          <updateHandler><updateLog/></updateHandler>
          <requestHandler name="/select" class="solr.SearchHandler"/>
        </config>
        """;
    private static final String SCHEMA = """
        <schema name="items" version="1.7">
          <fieldType name="string" class="solr.StrField"/>
          <fieldType name="long" class="solr.LongPointField"/>
          <field name="id" type="string"/>
          <field name="_version_" type="long"/>
          <uniqueKey>id</uniqueKey>
        </schema>
        """;

    private JettySolrRunner node;

    @Override
    void start() throws Exception {
        try (var zk = new SolrZkClient.Builder().withUrl(System.getProperty("zkHost")).withTimeout(30, TimeUnit.SECONDS).build()) {
            zk.makePath("/configs/items/solrconfig.xml", CONFIG.getBytes(), true);
            zk.makePath("/configs/items/schema.xml", SCHEMA.getBytes(), true);
        }
        Path home = Files.createDirectory(Path.of("home").toAbsolutePath());
        Files.writeString(home.resolve("solr.xml"), NODE);
        node = new JettySolrRunner(home.toString(), JettyConfig.builder().build());
        node.start();
    }

    @Override
    void work(String item) throws Exception {
        try (var client = node.newClient()) {
            CollectionAdminRequest.createCollection(item, "items", 1, 1).process(client);
            client.add(item, new SolrInputDocument("id", item));
            client.commit(item);
            equal(client.query(item, new SolrQuery("id:" + item)).getResults().getNumFound(), 1L);
        }
    }

    public static void main(String[] arguments) {
        new Main().serve();
    }
}
