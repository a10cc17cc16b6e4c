<?xml version="1.0" encoding="UTF-8"?>
<!-- Solr with its test framework, which has the only Solr server that Maven can fetch. Maven cannot read the POM of solr-core 10.0.0. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>troupe</groupId>
  <artifactId>application-solr</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.solr</groupId>
      <artifactId>solr-test-framework</artifactId>
      <version>9.10.1</version>
    </dependency>
  </dependencies>
</project>
