<?xml version="1.0" encoding="UTF-8"?>
<!-- The last Kafka that keeps its state in ZooKeeper, with its own version of the client. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>troupe</groupId>
  <artifactId>application-kafka</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>3.9.2</version>
    </dependency>
    <!-- Kafka has version 1.7 of the API, which ignores a newer provider and then logs nothing. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
