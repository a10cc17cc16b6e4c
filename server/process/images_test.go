package process

import (
	"strings"
	"testing"
)

func TestArgumentsOfZooKeepersImages(t *testing.T) {
	for given, want := range map[string]string{
		"":                                "",
		"serve zoo.cfg":                   "serve zoo.cfg",
		"zkServer.sh start-foreground":    "serve",
		"zkServer.sh start":               "serve",
		"zkServer.sh":                     "serve",
		"bin/zkServer.sh start my.cfg":    "serve my.cfg",
		"zkServer.sh --config /etc start": "serve /etc/zoo.cfg",
		"zkServer.sh --config /etc start-foreground my.cfg":  "serve /etc/my.cfg",
		"/docker-entrypoint.sh zkServer.sh start-foreground": "serve",
		"/opt/bitnami/scripts/zookeeper/run.sh":              "serve",
		"/entrypoint.sh /run.sh":                             "serve",
		"/etc/confluent/docker/run":                          "serve",
		"bash /etc/confluent/docker/run":                     "serve",
		"/bin/sh -c /etc/confluent/docker/run":               "serve",
		"sh -c /configure;/etc/confluent/docker/run":         "error: no shell",
		"bash":                   "error: no shell",
		"bash /scripts/setup.sh": "error: no shell",
		"zookeeper-server-start /etc/kafka/zk.properties":            "serve /etc/kafka/zk.properties",
		"bin/zookeeper-server-start.sh -daemon zk.cfg":               "serve zk.cfg",
		"zookeeper-server-start":                                     "error: configuration file",
		"zookeeper-shell zoo:2181 ls /":                              "cli --server zoo:2181 ls /",
		"zkServer.sh version":                                        "version",
		"zkServer.sh status":                                         "error: srvr",
		"zkServer.sh print-cmd":                                      "error: troupe serve",
		"zkCleanup.sh -n 3":                                          "error: troupe help",
		"zkCli.sh -server zoo:2181":                                  "cli --server zoo:2181",
		"bin/zkCli.sh -timeout 500 -r -server zoo:2181 ls -R /":      "cli --timeout 500 -r --server zoo:2181 ls -R /",
		"zkCli.sh -waitforconnection -server a:1,b:2/app get /limit": "cli --waitforconnection --server a:1,b:2/app get /limit",
	} {
		args, err := FromImage(strings.Fields(given))
		got := strings.Join(args, " ")
		if text, wrong := strings.CutPrefix(want, "error: "); wrong {
			if err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%q: %q, %v; want an error that names %s", given, got, err, text)
			}
		} else if err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", given, got, err, want)
		}
	}
}

func TestEmptyConfigurationDirectory(t *testing.T) {
	if args, err := FromImage([]string{"zkServer.sh", "--config", "", "start"}); err == nil {
		t.Errorf("got %q, want an error", args)
	}
}
