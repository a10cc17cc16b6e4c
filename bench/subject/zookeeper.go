//go:build unix

package subject

import (
	"archive/zip"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// What Debian calls them. Without the jars for logging ZooKeeper runs as well,
// but silently.
const zooKeeperJar = "/usr/share/java/zookeeper.jar"

var (
	zooKeeperLogJars  = []string{"/usr/share/java/slf4j-log4j12.jar", "/usr/share/java/log4j-1.2.jar"}
	zooKeeperPackages = []string{"zookeeper", "default-jre-headless"}
)

// The timing of all subjects is that of the sample configurations of both ZooKeeper and Troupe.
const tickTime, initLimit, syncLimit = "tickTime=2000", "initLimit=10", "syncLimit=5"

// EnsembleTiming lists the timing keys that [WriteConfig] writes for an ensemble.
const EnsembleTiming = tickTime + ", " + initLimit + ", " + syncLimit

// ErrNoZooKeeper says that there is no ZooKeeper to compare with.
var ErrNoZooKeeper = errors.New("no ZooKeeper installation found")

// WriteConfig writes the configuration that every subject gets, unchanged:
// ZooKeeper's defaults with fsync on, without the admin server and without a
// limit on connections from one address. In an ensemble the members listen for
// clients where its server.N lines say, unless they use TLS.
func WriteConfig(home string, members []Member, at int) (string, error) {
	data := filepath.Join(home, "data")
	if err := os.MkdirAll(data, 0o755); err != nil {
		return "", fmt.Errorf("create the data directory: %w", err)
	}
	text := fmt.Sprintf("%s\ndataDir=%s\nmaxClientCnxns=0\nadmin.enableServer=false\nforceSync=yes\n", tickTime, data)
	// Java's default of 50 is below the number of connections that a load opens at once, and TCP repeats a dropped one only after a second.
	text += "clientPortListenBacklog=4096\n"
	if own := members[at]; own.TLS != nil {
		text += own.TLS.settings(own.ClientPort)
	} else if len(members) == 1 {
		text += fmt.Sprintf("clientPort=%d\nclientPortAddress=127.0.0.1\n", own.ClientPort)
	}
	if len(members) > 1 {
		text += initLimit + "\n" + syncLimit + "\n"
		for _, m := range members {
			part := ""
			if m.Observer {
				part = ":observer"
			}
			if m.TLS == nil {
				part += ";" + m.address()
			}
			text += fmt.Sprintf("server.%d=127.0.0.1:%d:%d%s\n", m.ID, m.QuorumPort, m.ElectionPort, part)
		}
		if err := os.WriteFile(filepath.Join(data, "myid"), fmt.Appendln(nil, members[at].ID), 0o644); err != nil {
			return "", fmt.Errorf("write myid: %w", err)
		}
	}
	path := filepath.Join(home, "zoo.cfg")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		return "", fmt.Errorf("write the configuration: %w", err)
	}
	return path, nil
}

// ZooKeeper compares Debian's ZooKeeper with a heap of at most 2 GiB and
// logging of warnings only. [ErrNoZooKeeper] says that it is not installed.
func ZooKeeper() (Subject, error) {
	java, err := exec.LookPath("java")
	if err == nil {
		_, err = os.Stat(zooKeeperJar)
	}
	if err != nil {
		return Subject{}, fmt.Errorf("%w: %w; install it with `apt-get install %s`",
			ErrNoZooKeeper, err, strings.Join(zooKeeperPackages, " "))
	}
	version := firstLine("dpkg-query", "--show", "--showformat=${Version}", "zookeeper")
	const codecJar = "/usr/share/java/netty-codec.jar" // TLS needs it, but the manifest of Debian's jar omits it.
	return zooKeeper(java, version, append([]string{zooKeeperJar, codecJar}, zooKeeperLogJars...)), nil
}

// ZooKeeperIn is like [ZooKeeper], but runs the release whose jars, including its dependencies, are in a directory.
func ZooKeeperIn(dir string) (Subject, error) {
	java, errJava := exec.LookPath("java")
	dir, errDir := filepath.Abs(dir)
	if err := errors.Join(errJava, errDir); err != nil {
		return Subject{}, fmt.Errorf("%w: %w", ErrNoZooKeeper, err)
	}
	jars, _ := fs.Glob(os.DirFS(dir), "zookeeper-[0-9]*.jar") // The pattern is valid.
	if len(jars) != 1 {
		return Subject{}, fmt.Errorf("%w: %s must contain one file zookeeper-VERSION.jar, but has %d", ErrNoZooKeeper, dir, len(jars))
	}
	if err := checkServerJar(filepath.Join(dir, jars[0])); err != nil {
		return Subject{}, fmt.Errorf("%w: %s is not the jar of a ZooKeeper server: %w", ErrNoZooKeeper, filepath.Join(dir, jars[0]), err)
	}
	version := strings.TrimSuffix(strings.TrimPrefix(jars[0], "zookeeper-"), ".jar")
	return zooKeeper(java, version, []string{filepath.Join(dir, "*")}), nil
}

// zooKeeperMain is the class that starts a standalone server or a member.
const zooKeeperMain = "org.apache.zookeeper.server.quorum.QuorumPeerMain"

// checkServerJar returns an error unless a jar contains zooKeeperMain.
func checkServerJar(path string) error {
	jar, err := zip.OpenReader(path)
	if err != nil {
		return err
	}
	_, err = fs.Stat(jar, strings.ReplaceAll(zooKeeperMain, ".", "/")+".class")
	return errors.Join(err, jar.Close())
}

// zooKeeperLogging has the files that limit log4j and Logback to warnings. Without its file, Logback would log every request.
var zooKeeperLogging = map[string]string{
	"log4j.properties": "log4j.rootLogger=WARN, CONSOLE\nlog4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender\n" +
		"log4j.appender.CONSOLE.layout=org.apache.log4j.PatternLayout\n" +
		"log4j.appender.CONSOLE.layout.ConversionPattern=%d{ISO8601} %-5p %c: %m%n\n",
	"logback.xml": `<configuration><appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %p %c: %m%n` +
		`</pattern></encoder></appender><root level="WARN"><appender-ref ref="CONSOLE"/></root></configuration>`,
}

func zooKeeper(java, version string, jars []string) Subject {
	return Subject{
		Name: "ZooKeeper", Version: version + ", " + firstLine(java, "-version"),
		Command: func(home string, members []Member, at int) ([]string, error) {
			config, err := WriteConfig(home, members, at)
			if err != nil {
				return nil, err
			}
			for name, text := range zooKeeperLogging {
				if err := os.WriteFile(filepath.Join(home, name), []byte(text), 0o644); err != nil {
					return nil, fmt.Errorf("write the logging configuration: %w", err)
				}
			}
			return []string{
				java, "-Xmx2g", "-Dzookeeper.jmx.log4j.disable=true", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
				"-cp", home + ":" + strings.Join(jars, ":"), zooKeeperMain, config,
			}, nil
		},
	}
}

// InstallZooKeeper installs Debian's packages. It needs root and apt-get.
func InstallZooKeeper(say func(string)) error {
	if os.Geteuid() != 0 {
		return fmt.Errorf("%w, and only root can install it: `apt-get install %s`",
			ErrNoZooKeeper, strings.Join(zooKeeperPackages, " "))
	}
	if _, err := exec.LookPath("apt-get"); err != nil {
		return fmt.Errorf("%w, and apt-get is not available to install it: %w", ErrNoZooKeeper, err)
	}
	say("installing " + strings.Join(zooKeeperPackages, " and ") + " with apt-get")
	cmd := exec.Command("apt-get", append([]string{"install", "-y", "--no-install-recommends"}, zooKeeperPackages...)...)
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
	if output, err := cmd.CombinedOutput(); err != nil {
		lines := strings.Split(strings.TrimSpace(string(output)), "\n")
		return fmt.Errorf("%w, and it could not be installed: %w: %s", ErrNoZooKeeper, err, lines[len(lines)-1])
	}
	return nil
}
