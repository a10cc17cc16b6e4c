package config

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	closedOptions = "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest"
	plainConfig   = "dataDir=/d\nclientPort=2181\n"
)

// loadInstallation loads a configuration in dir. A file whose content is "denied" cannot be read.
func loadInstallation(dir, extra string, files memoryFiles, env ...string) (*Config, string, error) {
	c, warnings, err := load(sources{path: dir + "/zoo.cfg", text: []byte(plainConfig + extra), env: env,
		readFile: func(path string) ([]byte, error) {
			if files[path] == "denied" {
				return nil, fs.ErrPermission
			}
			return files.read(path)
		}})
	return c, fmt.Sprint(warnings), err
}

func TestJavaVariablesInOrderOfPrecedence(t *testing.T) {
	var env []string
	for i, name := range strings.Fields(`JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS KAFKA_HEAP_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS
		KAFKA_JMX_OPTS KAFKA_LOG4J_OPTS KAFKA_OPTS EXTRA_ARGS JAVA_OPTS SERVER_JVMFLAGS JVMFLAGS _JAVA_OPTIONS`) {
		env = append(env, fmt.Sprintf("%s=-Dzookeeper.snapCount=%d", name, 100+i))
		if c, _, err := loadInstallation("/zk/conf", "", nil, env...); err != nil || c.Data.SnapCount != 100+i {
			t.Fatalf("%s does not take precedence: %v", name, err)
		}
	}
	if c, _, err := loadInstallation("/zk/conf", "snapCount=7", nil, env...); err != nil || c.Data.SnapCount != 7 {
		t.Fatalf("the file does not take precedence: %v", err)
	}
}

func TestProtectionsInJavaOptions(t *testing.T) {
	const off = "-Dzookeeper.enforce.auth.enabled=false"
	for name, c := range map[string]struct {
		files memoryFiles
		env   []string
	}{
		"Debian's service": {files: memoryFiles{"/etc/zookeeper/conf/environment": `JAVA_OPTS="` + closedOptions + `"`}},
		"systemd's syntax": {files: memoryFiles{"/etc/zookeeper/conf/environment": "JAVA_OPTS=" + closedOptions}},
		"Debian's defaults": {files: memoryFiles{"/etc/zookeeper/conf/environment": "JAVA_OPTS=" + off,
			"/etc/default/zookeeper": `JAVA_OPTS="$JAVA_OPTS ` + closedOptions + `"`}},
		"Debian's file keeps the environment": {memoryFiles{"/etc/zookeeper/conf/environment": "JVMFLAGS=-Xmx1g"},
			[]string{"JVMFLAGS=" + closedOptions}},
		"files that disagree": {files: memoryFiles{"/etc/zookeeper/conf/environment": `JVMFLAGS="` + closedOptions + `"`,
			"/etc/zookeeper/conf/java.env": "JVMFLAGS=" + off}},
		"launchers that disagree": {env: []string{"KAFKA_OPTS=" + closedOptions, "JAVA_OPTS=" + off}},
		"a computed heap size": {files: memoryFiles{
			"/etc/zookeeper/conf/java.env": `JVMFLAGS="-Xmx$(free | awk x)m -Dhost=$(hostname -f) ` + closedOptions + `"`}},
		"a sourced file": {files: memoryFiles{"/etc/zookeeper/conf/zookeeper-env.sh": ". $ZOOCFGDIR/more",
			"/etc/zookeeper/conf/more": `export SERVER_JVMFLAGS="` + closedOptions + `"`}},
		"an argument file":  {memoryFiles{"/args": "# " + off + "\n" + closedOptions}, []string{"JDK_JAVA_OPTIONS=@/args"}},
		"a VM options file": {memoryFiles{"/args": closedOptions}, []string{"JAVA_TOOL_OPTIONS=-XX:VMOptionsFile=/args"}},
		"apostrophes":       {env: []string{"JVMFLAGS=-Da=x'y " + closedOptions + " -Db=x'y"}},
	} {
		if conf, warnings, err := loadInstallation("/etc/zookeeper/conf", "", c.files, c.env...); err != nil || !conf.Access.EnforceAuth {
			t.Errorf("%s: authentication is not enforced: %v, warnings %s", name, err, warnings)
		}
	}
}

func TestVariablesOfStartScripts(t *testing.T) {
	for _, dir := range []string{"$ZOOCFGDIR", "$ZOOBINDIR/../conf", "${ZOOKEEPER_PREFIX}/conf", "$(dirname $ZOOCFG)"} {
		c, _, err := loadInstallation("/zk/conf", "", memoryFiles{"/zk/conf/java.env": "JVMFLAGS=-D" + loginFileKey + "=" + dir + "/jaas"})
		if err != nil || c.SASL.LoginFile != "/zk/conf/jaas" {
			t.Errorf("%s: got %+v, %v", dir, c, err)
		}
	}
}

func TestUnknownLayoutIsNotGuessed(t *testing.T) {
	_, _, err := loadInstallation("/srv/settings", "", memoryFiles{"/srv/settings/java.env": ". $ZOOBINDIR/more.sh"})
	if !strings.Contains(fmt.Sprint(err), "ZOOBINDIR is not set") {
		t.Fatalf("got %v", err)
	}
}

func TestLinesThatCannotBeEvaluated(t *testing.T) {
	files := memoryFiles{"/private": "denied"}
	for line, refused := range map[string]bool{
		`JVMFLAGS="-Dzookeeper.ssl.keyStore.password=hunter2$(vault)"`: true,
		`JVMFLAGS="-Dzookeeper.enforce.auth.enabled=$REQUIRED"`:        true,
		`grep -q x /role && JVMFLAGS="` + closedOptions + `"`:          true,
		`JVMFLAGS="$JVMFLAGS $(make-flags)"`:                           true,
		`JVMFLAGS="-Dzookeeper.ssl.keyStore.password=a$hunter2"`:       true,
		`JVMFLAGS="$(cat /private)"`:                                   true,
		`JVMFLAGS="-Dzookeeper.$(x)=true"`:                             true,
		`JVMFLAGS="$SASL_OPTS"`:                                        true,
		`JVMFLAGS="` + closedOptions:                                   true,
		`JVMFLAGS=-Xmx1g ` + closedOptions:                             true,
		`. /private`:                                                   true,
		`. /none/kerberos.env`:                                         true,
		`eval "$(make-env)"`:                                           true,

		`JVMFLAGS="$JVMFLAGS $GC_OPTS -Xloggc:$LOGS/gc-$(date +%s).log"`:                false,
		`JVMFLAGS="$(awk '{print "-Xmx" $2}' /proc/meminfo)"`:                           false,
		`JVMFLAGS="-Dzookeeper.snapCount=$(x) -cp $(hadoop classpath)"`:                 false,
		`java -version | grep -q 17 && JVMFLAGS=-XX:+UseZGC`:                            false,
		`CLIENT_JVMFLAGS=$(x); ZK_SERVER_HEAP=$(y); ulimit -n 1; echo`:                  false,
		`H=$(($(free) / 2)); [ $H -gt 9 ] && H=9; JVMFLAGS=-Xmx${H}m`:                   false,
		`H=$(size); if [ $H -gt 9 ]; then H=9g; elif x; then H=1g; fi; JVMFLAGS=-Xmx$H`: false,
		`JVMFLAGS=$JMX_AUTH_OPTS`:                                                       false,
		`. /none/java.sh`:                                                               false,
		`JVMFLAGS="-Xmx1g`:                                                              false,
	} {
		files["/zk/conf/java.env"] = "# comment\n" + line
		_, _, err := loadInstallation("/zk/conf", "", files)
		if text := fmt.Sprint(err); (err != nil) != refused || strings.Contains(text, "hunter2") ||
			refused && !strings.Contains(text, "/zk/conf/java.env:2: ") {
			t.Errorf("%s: got %v, want refusal %t", line, err, refused)
		}
		_, warnings, err := loadInstallation("/zk/conf", "startScripts.strict=false", files)
		if err != nil || refused && !strings.Contains(warnings, "/zk/conf/java.env:2: ") {
			t.Errorf("%s: without the strict check, got %v and the warnings %s", line, err, warnings)
		}
	}
	for _, files := range []memoryFiles{{"/zk/conf/java.env": "denied"}, {"/zk/conf/environment": "JAVA_OPTS=@/none"}} {
		if _, _, err := loadInstallation("/zk/conf", "", files); err == nil {
			t.Errorf("%v: an unreadable file is accepted", files)
		}
	}
	files["/zk/conf/java.env"] = "JVMFLAGS=-Dzookeeper.superUser=$(x)"
	if _, _, err := loadInstallation("/zk/conf", "superUser=amy", files); err != nil {
		t.Errorf("an option that the configuration file overrides prevents the start: %v", err)
	}
}

func TestOptionsOfOtherProgramsAreIgnored(t *testing.T) {
	files := memoryFiles{"/client.jaas": "KafkaServer { x required; }; Client { y required; };"}
	want, _, _ := loadInstallation("/zk/conf", "", files)
	for _, options := range []string{
		"-Xmx1g -Dserver.port=80 -Dlog.level=loud -Dssl.protocol=x -Dzookeeper.dataLogDir=/x -Dzookeeper.connect=a @/none 'open",
		"-Dzookeeper.client.secure=true -Dzookeeper.sasl.client=false -Djute.maxbuffer=-5 -Dzookeeper.ssl.protocol=TLSv1",
		"-D" + loginFileKey + "=/client.jaas", "-D" + loginFileKey + "=/none",
	} {
		for _, name := range []string{"JAVA_OPTS", "KAFKA_OPTS", "JAVA_TOOL_OPTIONS"} {
			if c, _, err := loadInstallation("/zk/conf", "", files, name+"="+options); err != nil || !slices.Equal(c.Settings(), want.Settings()) {
				t.Errorf("%s=%s changes the configuration: %v", name, options, err)
			}
		}
	}
}

func TestInvalidTLSOptionOfATLSServerPreventsTheStart(t *testing.T) {
	_, _, err := loadInstallation("/zk/conf", "secureClientPort=2281", nil, "KAFKA_OPTS=-Dzookeeper.ssl.clientAuth=always")
	if !strings.Contains(fmt.Sprint(err), "KAFKA_OPTS: zookeeper.ssl.clientAuth") {
		t.Fatalf("got %v", err)
	}
}

func TestIgnoredOptionsAreReportedWithoutSecrets(t *testing.T) {
	for line, want := range map[string]string{
		"JVMFLAGS=-javaagent:/a.jar=password=hunter2":                   "ignoring JVM options: -javaagent:/a.jar",
		"[ -x /none/java ] || return\nJVMFLAGS='" + closedOptions + "'": "java.env:2: zookeeper.enforce.auth.enabled: this security option",
	} {
		_, warnings, err := loadInstallation("/zk/conf", "", memoryFiles{"/zk/conf/java.env": line})
		if err != nil || !strings.Contains(warnings, want) || strings.Contains(warnings, "hunter2") {
			t.Errorf("%s: got %v and the warnings %s", line, err, warnings)
		}
	}
}

func TestUnreadableVariableFiles(t *testing.T) {
	for variable, refused := range map[string]bool{
		"ZOO_SERVERS_FILE=/none": true, "ZOO_ENABLE_AUTH_FILE=/private": true, "JVMFLAGS_FILE=/private": true,
		"ZOO_ENABLE_AUTH_FILE=/none": false, "ZOO_CLIENT_PASSWORD_FILE=/private": false,
	} {
		if _, _, err := loadInstallation("/zk/conf", "", memoryFiles{"/private": "denied"}, variable); (err != nil) != refused {
			t.Errorf("%s: got %v, want refusal %t", variable, err, refused)
		}
	}
}

func TestSplitArgFile(t *testing.T) {
	got := splitArgFile("-a  -b=\"x y\" # -c\r\n'-d=\\t\\\\#' \"-e=1\\\n   2\" -f=\\n \"-g\n-h \"\\")
	if want := []string{"-a", "-b=x y", "-d=\t\\#", "-e=12", `-f=\n`, "-g", "-h"}; !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

func TestCarriageReturnEndsALineOfAnArgFile(t *testing.T) {
	got := splitArgFile("# comment\r-a\r\"-b=1\\\r  2\"\r")
	if want := []string{"-a", "-b=12"}; !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

func TestInactiveProtectionAfterACarriageReturn(t *testing.T) {
	l := loader{cfg: &Config{}, scriptFiles: []scriptFile{{"java.env", "# comment\rUNUSED=-Dzookeeper.sessionRequireClientSASLAuth=true\r"}}}
	l.warnInactive()
	if len(l.warnings) != 1 || l.warnings[0].Source != "java.env:2" {
		t.Fatalf("got %v, want one warning about line 2", l.warnings)
	}
}

func TestPurgeIntervalWithUnit(t *testing.T) {
	for value, want := range map[string]struct {
		interval time.Duration
		shown    string
	}{
		"2": {2 * time.Hour, "2"}, "1d": {24 * time.Hour, "24"}, "3H": {3 * time.Hour, "3"}, "90m": {90 * time.Minute, "90m"},
		"45S": {45 * time.Second, "45s"}, "1500ms": {1500 * time.Millisecond, "1500ms"}, "0s": {0, "0"}, "-1h": {0, "0"},
	} {
		c, _, err := loadInstallation("/zk/conf", "autopurge.purgeInterval="+value, nil)
		if err != nil || c.Purge.Interval != want.interval ||
			!slices.Contains(c.Settings(), Setting{"autopurge.purgeInterval", want.shown, "/zk/conf/zoo.cfg:3"}) {
			t.Errorf("%s: want %v, got %+v, %v", value, want, c, err)
		}
	}
	for _, line := range []string{"autopurge.purgeInterval=1.5h", "autopurge.purgeInterval=2x", "autopurge.purgeInterval=h", "tickTime=2s"} {
		if _, _, err := loadInstallation("/zk/conf", line, nil); err == nil {
			t.Errorf("%s is accepted, but ZooKeeper rejects it", line)
		}
	}
}
