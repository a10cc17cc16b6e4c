package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestVariablesWithoutEffectInAnImage(t *testing.T) {
	const confluent, official = "ZOOKEEPER_CLIENT_PORT=2181 ", "ZOO_MY_ID=1 ZOO_SERVERS=server.1=zk:2888:3888;2181 "
	for env, warning := range map[string]string{ // no warning means that the start is refused
		confluent + "KAFKA_JMX_PORT=9999":                                      "KAFKA_JMX_PORT: has no effect",
		confluent + "KAFKA_OPTS=-javaagent:/a.jar=7071":                        "ignoring JVM options: -javaagent:/a.jar",
		confluent + "KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote":            "ignoring JVM options",
		confluent + "ZOOKEEPER_STANDALONE_ENABLED=false":                       "standaloneEnabled: ignored, as in",
		confluent + "ZOOKEEPER_LOCAL_SESSIONS_ENABLED=1 ZOOKEEPER_PEER_TYPE=x": "localSessionsEnabled: ignored, as in",
		official + "ZOO_PORT=2182":                                             "clientPort: ignored, as in",
		official + "ZOO_TICK_TIME=soon":                                        "",
		confluent + "ZOOKEEPER_TICK_TIME=soon":                                 "",
		confluent + "ZOOKEEPER_ENFORCE_AUTH_ENABLED=true":                      "",
		confluent + "ZOOKEEPER_SERVER_1=typo":                                  "",
	} {
		_, warnings, err := load(sources{env: strings.Fields(env + " TROUPE_DEFAULTS=dataDir=/data"), readFile: memoryFiles{}.read})
		if (err != nil) != (warning == "") || !strings.Contains(fmt.Sprint(warnings), warning) {
			t.Errorf("%s: got %v and %v, want the warning %q", env, err, warnings, warning)
		}
	}
}

func TestTypoNeverDropsAnEssentialSetting(t *testing.T) {
	for _, variable := range []string{
		"ZOO_CFG_EXTRA=tickTime=soon dataDir=/zk", "ZOO_CFG_EXTRA=tickTime=soon sessionRequireClientSASLAuth=true",
		"ZOO_CFG_EXTRA=snapCount=100 sessionRequireClientSASLAuth:true",
	} {
		env := []string{"ZOOKEEPER_CLIENT_PORT=2181", "TROUPE_DEFAULTS=dataDir=/data", variable}
		if _, warnings, err := load(sources{env: env, readFile: memoryFiles{}.read}); err == nil {
			t.Errorf("%s: the server starts with %v", variable, warnings)
		}
	}
}

func TestLeftoverVariablesHaveARemedy(t *testing.T) {
	for variable, want := range map[string]bool{
		"ZOOKEEPER_SERVERS=server.1=zk:2888:3888": true, "ZOOKEEPER_TICK_TIME=soon": true, "ZOOKEEPER_SSL_CLIENT_AUTH=maybe": true,
		"ZOO_TICK_TIME=soon": false, "ZOO_SERVERS=server.1=typo": false, "TROUPE_TICK_TIME=soon": false,
	} {
		_, _, err := load(sources{env: []string{"ZOO_MY_ID=1", "TROUPE_DEFAULTS=dataDir=/data", variable}, readFile: memoryFiles{}.read})
		if err == nil || strings.Contains(err.Error(), "previous image ignored") != want {
			t.Errorf("%s: got %v", variable, err)
		}
	}
}
