package config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file implements the ZOOKEEPER_* environment variables of Confluent's cp-zookeeper image, which generates its configuration file
// from them at every start. Applications use the same prefix for their connection settings, and Kubernetes uses it for a Service named
// zookeeper, so only the image's own variables show that the environment is meant for a server.

const confluentPrefix = "ZOOKEEPER_"

var (
	// confluentVariables are the variables that the image reads, without the prefix. It also reads most that start with SSL_.
	confluentVariables = wordSet(`SERVER_ID SERVERS GROUPS WEIGHTS CLIENT_PORT CLIENT_PORT_ADDRESS CLIENT_PORT_UNIFICATION SECURE_CLIENT_PORT
		TICK_TIME INIT_LIMIT SYNC_LIMIT GLOBAL_OUTSTANDING_LIMIT PRE_ALLOC_SIZE SNAP_COUNT TRACE_FILE MAX_CLIENT_CNXNS MIN_SESSION_TIMEOUT
		MAX_SESSION_TIMEOUT FSYNC_WARNING_THRESHOLDMS AUTOPURGE_SNAP_RETAIN_COUNT AUTOPURGE_PURGE_INTERVAL SYNC_ENABLED ELECTION_ALG
		LEADER_SERVES CNX_TIMEOUT FORCE_SYNC JUTE_MAX_BUFFER SKIP_ACL QUORUM_LISTEN_ON_ALL_IPS CLIENT_CNXN_SOCKET SERVER_CNXN_SOCKET
		SERVER_CNXN_FACTORY X509_AUTHENTICATION_PROVIDER_SUPER_USER AUTH_PROVIDER_X509 AUTH_PROVIDER_SASL ADMIN_ENABLE_SERVER
		ADMIN_SERVER_ADDRESS ADMIN_SERVER_PORT ADMIN_IDLE_TIMEOUT ADMIN_COMMAND_URL LOG4J_ROOT_LOGLEVEL LOG4J_LOGGERS TOOLS_LOG4J_LOGLEVEL`)
	// confluentKeys holds the variables whose names do not follow from their keys. The image misspells OCSP.
	confluentKeys = map[string]string{"SSL_OCPS": "ssl.ocsp", "SSL_QUORUM_OCPS": "ssl.quorum.ocsp", "LOG4J_ROOT_LOGLEVEL": "log.level"}
	// confluentLists holds the variables with one entry per server or group, separated by semicolons and numbered from 1.
	confluentLists = map[string]string{"SERVERS": "server", "GROUPS": "group", "WEIGHTS": "weight"}
	// confluentIdle holds the variables that have no effect, with the reason.
	confluentIdle = map[string]string{
		"LOG4J_LOGGERS": oneLogLevel, "TOOLS_LOG4J_LOGLEVEL": oneLogLevel, "DATA_DIR": fixedDirs, "DATA_LOG_DIR": fixedDirs,
		"CLIENT_CNXN_SOCKET": noJava, "SERVER_CNXN_SOCKET": noJava,
	}
	// installationVariables describe an installation of ZooKeeper or its clients.
	installationVariables = wordSet("HOME CLASSPATH PREFIX VERSION CONF_DIR LOG_DIR HOST HOSTS CONNECT URL QUORUM")
	// memberAddress matches the quorum and election ports of a member, which a client's connection string does not have.
	memberAddress = regexp.MustCompile(`:\d+:\d+`)
)

const (
	oneLogLevel = "Troupe has a single log level; set ZOOKEEPER_LOG4J_ROOT_LOGLEVEL"
	fixedDirs   = "Confluent's image ignores it too; set TROUPE_DATA_DIR or TROUPE_DATA_LOG_DIR"
)

// confluentValues returns the ZOOKEEPER_* variables without their prefix, except empty ones and service discovery addresses.
func (l *loader) confluentValues() map[string]string {
	values := map[string]string{}
	for name, value := range l.env {
		rest, ok := strings.CutPrefix(name, confluentPrefix)
		value = strings.TrimSpace(value)
		if !ok || value == "" || installationVariables[rest] || isServiceAddress(value) {
			continue
		}
		if !serviceVariable.MatchString(name) || confluentVariables[rest] {
			values[rest] = value
		}
	}
	return values
}

// addConfluent applies the variables of Confluent's image, unless a file or another image's variables configure the server.
func (l *loader) addConfluent() {
	values := l.confluentValues()
	place := func(rest string) sourcePlace { return sourcePlace{kind: originZoo, name: confluentPrefix + rest} }
	var evidence []sourcePlace
	names := slices.Sorted(maps.Keys(values))
	for _, rest := range names {
		if isConfluentVariable(rest) && (rest != "SERVERS" || memberAddress.MatchString(values[rest])) {
			evidence = append(evidence, place(rest))
		}
	}
	if len(evidence) == 0 {
		return
	}
	if l.in.path != "" || l.env["ZOO_SERVERS"] != "" {
		l.warnings = append(l.warnings, Warning{Source: placesOf(evidence),
			Text: "ignored, because " + cmp.Or(l.in.path, "ZOO_SERVERS") + " configures the server; use TROUPE_* variables to override it"})
		return
	}
	l.confluent = true
	for _, rest := range names {
		l.add(l.confluentEntries(rest, values[rest], place(rest)))
	}
	l.setDefault(evidence[0].name, "tickTime", "3000") // the image leaves ZooKeeper's default in place
	if values["SERVERS"] != "" {
		l.setDefault("ZOOKEEPER_SERVERS", "clientPortAddress", "") // accept clients from other containers
		l.setDefault("ZOOKEEPER_SERVERS", "initLimit", "10")
		l.setDefault("ZOOKEEPER_SERVERS", "syncLimit", "5")
	}
	if values["SECURE_CLIENT_PORT"] != "" {
		l.setDefault("ZOOKEEPER_SECURE_CLIENT_PORT", "clientPort", "") // no plaintext port unless one is requested
	}
}

func isConfluentVariable(rest string) bool {
	return confluentVariables[rest] || strings.HasPrefix(rest, "SSL_")
}

// confluentEntries translates one variable into settings. rest is its name without the prefix.
func (l *loader) confluentEntries(rest, value string, origin sourcePlace) (entries []sourceEntry) {
	if family := confluentLists[rest]; family != "" {
		for i, item := range strings.Split(value, ";") {
			if item = strings.TrimSpace(item); item != "" {
				entries = append(entries, sourceEntry{key: fmt.Sprintf("%s.%d", family, i+1), value: item, origin: origin})
			}
		}
		return entries
	}
	if why := confluentIdle[rest]; why != "" {
		l.idle = append(l.idle, idleSetting{origin: origin, why: why})
		return nil
	}
	key := cmp.Or(confluentKeys[rest], variableKey(rest))
	switch row, _ := lookupKey(key); {
	case row == nil || !isConfluentVariable(rest) && (row.own || row.name == "dataDir" || row.name == "dataLogDir"):
		l.warn(origin, "", "ignored: the variable matches no ZooKeeper configuration key")
		return nil
	case !isConfluentVariable(rest):
		l.warn(origin, "", "applied as "+key+", although Confluent's image ignores this variable")
	case key == "log.level":
		value = logLevel(value)
	}
	return []sourceEntry{{key: key, value: value, origin: origin}}
}
