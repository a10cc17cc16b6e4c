<?xml version="1.0" encoding="UTF-8"?>
<!-- Flink's runtime, which contains shaded copies of Curator and ZooKeeper's client. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>troupe</groupId>
  <artifactId>application-flink</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-clients</artifactId>
      <version>2.3.0</version>
    </dependency>
    <!-- Flink has version 1.7 of the API, which ignores a newer provider and then logs nothing. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
