package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// This file implements the configuration rules of the two most common ZooKeeper container images: the official one (ZOO_MY_ID,
// ZOO_SERVERS=server.1=…, /conf/zoo.cfg) and Bitnami's (ZOO_SERVER_ID, ZOO_SERVERS=host:port:port::id,…). Both images generate a
// zoo.cfg from their environment variables if there is none, and ignore those variables if there is one. TROUPE_* variables always
// apply. image_bitnami.go has the rules that only Bitnami's image has, and image_confluent.go those of Confluent's image.

// imageConfigDirs are the directories in which the images keep zoo.cfg, unless an environment variable names another.
var imageConfigDirs = []string{"/conf", "/opt/bitnami/zookeeper/conf"}

// configDirs returns the directories in which ZooKeeper's scripts and images search for zoo.cfg. Directories named by environment
// variables come first.
func configDirs(env map[string]string) []string {
	var dirs []string
	for _, name := range []string{"ZOOCFGDIR", "ZOO_CONF_DIR"} {
		if dir := strings.TrimSpace(env[name]); dir != "" && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return append(dirs, imageConfigDirs...)
}

// findFile searches for the configuration file to use when none is given. It finds nothing if the environment is empty.
func (in *sources) findFile() error {
	if len(in.env) == 0 {
		return nil
	}
	env := variableMap(in.env)
	for _, dir := range configDirs(env) {
		path := filepath.Join(dir, fileName(env))
		text, err := in.readFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		in.path, in.text, in.image = path, text, true
		if errors.Is(err, fs.ErrPermission) && in.volumes != nil && env["TROUPE_DEFAULTS"] != "" {
			return fmt.Errorf("%w; %s", err, in.userRemedy(path))
		}
		return err
	}
	return nil
}

// fileName returns the name of the configuration file: $ZOOCFG as in ZooKeeper's scripts, or zoo.cfg.
func fileName(env map[string]string) string {
	return cmp.Or(env["ZOOCFG"], "zoo.cfg")
}

// isImageFile reports whether the given configuration file is the one that the image's environment variables point to.
func (in *sources) isImageFile() bool {
	env := variableMap(in.env)
	return slices.ContainsFunc([]string{"ZOOCFGDIR", "ZOO_CONF_DIR"}, func(name string) bool {
		return env[name] != "" && filepath.Join(env[name], fileName(env)) == filepath.Clean(in.path)
	})
}

// variableMap indexes environment variables by name. If a name occurs twice, the later value wins, as in os/exec.
func variableMap(env []string) map[string]string {
	found := make(map[string]string, len(env))
	for _, pair := range env {
		if name, value, ok := strings.Cut(pair, "="); ok {
			found[name] = value
		}
	}
	return found
}

// officialDefaults are the environment variables that the official image sets itself. A variable that still has this value identifies
// the image and is not treated as a choice made by the user.
var officialDefaults = map[string]string{
	"ZOO_DATA_DIR": "/data", "ZOO_DATA_LOG_DIR": "/datalog", "ZOO_LOG_DIR": "/logs", "ZOO_CONF_DIR": "/conf",
	"ZOO_TICK_TIME": "2000", "ZOO_INIT_LIMIT": "5", "ZOO_SYNC_LIMIT": "2", "ZOO_MAX_CLIENT_CNXNS": "60",
	"ZOO_AUTOPURGE_PURGEINTERVAL": "0", "ZOO_AUTOPURGE_SNAPRETAINCOUNT": "3", "ZOO_STANDALONE_ENABLED": "true",
	"ZOO_ADMINSERVER_ENABLED": "true",
}

// inOfficialImage reports whether env belongs to the official image or to an image derived from it.
func inOfficialImage(env map[string]string) bool {
	return env["ZOO_CONF_DIR"] != "" && env["ZOO_DATA_DIR"] != "" && env["ZOO_DATA_LOG_DIR"] != "" && env["ZOO_LOG_DIR"] != ""
}

// defaultEntries returns the defaults of the container image, which have the lowest precedence.
func (l *loader) defaultEntries() []sourceEntry {
	var entries []sourceEntry
	set := func(variable, key, value string) {
		entries = append(entries, sourceEntry{key: key, value: value, origin: sourcePlace{kind: originDefault, name: variable}})
	}
	if servers := l.imageValue("ZOO_SERVERS"); l.in.path == "" {
		if servers != "" || inOfficialImage(l.env) {
			set("ZOO_SERVERS", "clientPortAddress", "") // accept clients from other containers
		}
		if isTruthy(l.imageValue("ZOO_TLS_CLIENT_ENABLE")) {
			set("ZOO_TLS_CLIENT_ENABLE", "secureClientPort", "3181")
		}
	}
	packed := l.packedEntries("DEFAULTS", l.env["TROUPE_DEFAULTS"], sourcePlace{kind: originDefault, name: "TROUPE_DEFAULTS"})
	for _, e := range packed {
		if e.key == "dataDir" {
			l.imageDataDir = e.value
		}
	}
	return append(entries, packed...)
}

// setDefault sets a key that no source has set. variable is the environment variable that identifies the image with this default.
func (l *loader) setDefault(variable, key, value string) {
	if _, set := l.entries[key]; !set {
		l.add([]sourceEntry{{key: key, value: value, origin: sourcePlace{kind: originDefault, name: variable}}})
	}
}

// addImageDefaults completes the settings after all sources have been read.
func (l *loader) addImageDefaults() {
	l.addImageServer()
	l.addVolumes()
	l.addBitnamiDefaults()
	l.addBitnamiRootUsers()
}

// addImageServer adds the server.1 line that the official image generates when none is given. The line is only needed for a
// single-member ensemble (standaloneEnabled=false).
func (l *loader) addImageServer() {
	_, dynamic := l.entries["dynamicConfigFile"]
	if l.in.path == "" && l.env["ZOO_STANDALONE_ENABLED"] == "false" && !dynamic && len(l.membershipLines()) == 0 {
		l.add([]sourceEntry{{
			key: "server.1", value: "localhost:2888:3888;2181", origin: sourcePlace{kind: originDefault, name: "ZOO_SERVERS"},
		}})
	}
}

// addZoo applies the ZOO_* environment variables. If the configuration file is in the image's default location, only the variables that
// ZooKeeper's scripts pass to the server apply. With any other file, all variables apply and override the file, except those that the
// official image sets itself.
func (l *loader) addZoo() {
	var applied []sourceEntry
	var ignored []sourcePlace
	official := inOfficialImage(l.env)
	var dedicated, generic []sourceEntry
	for _, e := range l.envEntries("ZOO_") {
		// Both images write the ZOO_CFG_* variables last, so these override the others.
		if strings.HasPrefix(e.origin.name, "ZOO_CFG_") {
			generic = append(generic, e)
		} else {
			dedicated = append(dedicated, e)
		}
	}
	for _, e := range append(dedicated, generic...) {
		fromFile, set := l.entries[canonicalName(e.key)]
		differs := !set || fromFile.value != e.value
		isImageDefault := official && l.env[e.origin.name] == officialDefaults[e.origin.name]
		switch {
		case l.in.path == "" || appliesWithFile[e.origin.name]:
			applied = append(applied, e)
		case isImageDefault:
		case e.key == "myid" && !set || strings.HasPrefix(e.key, stagePrefix):
			applied = append(applied, e)
		case l.in.image && differs:
			ignored = append(ignored, e.origin)
		case !l.in.image:
			if set && differs && fromFile.origin.kind == originFile {
				l.overruled = append(l.overruled, fromFile)
			}
			applied = append(applied, e)
		}
	}
	l.add(applied)
	if len(ignored) > 0 {
		l.warnings = append(l.warnings, Warning{Source: placesOf(ignored), Text: "ignored, as in ZooKeeper's images, because the configuration " +
			"file " +
			l.in.path + " exists; use TROUPE_* variables to override it"})
	}
}

// remarkOverruled warns about lines of the file that a ZOO_* variable overrides. ZooKeeper would use the file's value.
func (l *loader) remarkOverruled() {
	for _, line := range l.overruled {
		if e := l.entries[canonicalName(line.key)]; e.origin.kind == originZoo {
			l.warn(e.origin, e.key, fmt.Sprintf("overrides %s, which sets it to %s", line.origin, shownValue(line.key, line.value)))
		}
	}
}

// appliesWithFile lists the variables that apply even if there is a file: those of ZooKeeper's scripts, and one that Bitnami's image
// writes into an existing file.
var appliesWithFile = wordSet("ZOO_DATADIR_AUTOCREATE_DISABLE ZOO_LOG4J_PROP ZOO_PEER_TYPE")

func canonicalName(written string) string {
	_, name := lookupKey(written)
	return name
}

// imageVariable describes an image's environment variable whose name or value does not map directly to a key.
type imageVariable struct {
	keys []string
	on   string // for a boolean: the keys' value when it is on (1, yes or true)
	off  string // the keys' value when it is off; empty leaves them unset
	with string // boolean variable that must be on for this variable to apply
	why  string // if the variable has no effect, the reason
}

const (
	noImageLog    = "the server logs to standard error; set log.file to log to a file"
	noClientLogin = "to authenticate `troupe cli` in the container, set TROUPE_SASL_USER and TROUPE_SASL_PASSWORD"
	noHeap        = "Troupe does not run on a JVM; limit memory with the GOMEMLIMIT environment variable, for example GOMEMLIMIT=2GiB"
)

// imageVariables holds the variables of both images, keyed by name without the ZOO_ prefix.
var imageVariables = map[string]imageVariable{
	"LOG_DIR":          {why: noImageLog},
	"HEAP_SIZE":        {why: noHeap},
	"HC_TIMEOUT":       {why: "health checks use the timeouts of the container runtime"},
	"LOG4J_PROP":       {keys: []string{"log.level"}},
	"LOG_LEVEL":        {keys: []string{"log.level"}},
	"PORT":             {keys: []string{"clientPort"}},
	"SERVER_USERS":     {keys: []string{"sasl.users"}, with: "ENABLE_AUTH"},
	"SERVER_PASSWORDS": {keys: []string{"sasl.passwords"}, with: "ENABLE_AUTH"},
	"CLIENT_USER":      {why: noClientLogin},
	"CLIENT_PASSWORD":  {why: noClientLogin},

	"QUORUM_LEARNER_USER":     {keys: []string{"quorum.auth.learner.user"}, with: "ENABLE_QUORUM_AUTH"},
	"QUORUM_LEARNER_PASSWORD": {keys: []string{"quorum.auth.learner.password"}, with: "ENABLE_QUORUM_AUTH"},
	"QUORUM_SERVER_USERS":     {keys: []string{"quorum.auth.server.users"}, with: "ENABLE_QUORUM_AUTH"},
	"QUORUM_SERVER_PASSWORDS": {keys: []string{"quorum.auth.server.passwords"}, with: "ENABLE_QUORUM_AUTH"},

	"ENABLE_AUTH": {keys: []string{"authProvider.sasl"}, on: saslProvider},
	"ENABLE_QUORUM_AUTH": {
		keys: []string{"quorum.auth.enableSasl", "quorum.auth.serverRequireSasl", "quorum.auth.learnerRequireSasl"}, on: "true",
	},
	"ENABLE_ADMIN_SERVER":            {keys: []string{"admin.enableServer"}, on: "true", off: "false"},
	"ADMIN_SERVER_PORT_NUMBER":       {keys: []string{"admin.serverPort"}},
	"AUTOPURGE_INTERVAL":             {keys: []string{"autopurge.purgeInterval"}},
	"AUTOPURGE_RETAIN_COUNT":         {keys: []string{"autopurge.snapRetainCount"}},
	"RECONFIG_ENABLED":               {keys: []string{"reconfigEnabled"}, on: "true", off: "false"},
	"LISTEN_ALLIPS_ENABLED":          {keys: []string{"quorumListenOnAllIPs"}, on: "true", off: "false"},
	"ENABLE_PROMETHEUS_METRICS":      {keys: []string{"metricsProvider.className"}, on: "prometheus"},
	"PROMETHEUS_METRICS_PORT_NUMBER": {keys: []string{"metricsProvider.httpPort"}},

	"TLS_CLIENT_ENABLE":              {keys: []string{"client.secure"}, on: "true"},
	"TLS_PORT_NUMBER":                {keys: []string{"secureClientPort"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_AUTH":                {keys: []string{"ssl.clientAuth"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_KEYSTORE_FILE":       {keys: []string{"ssl.keyStore.location"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_KEYSTORE_TYPE":       {keys: []string{"ssl.keyStore.type"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_KEYSTORE_PASSWORD":   {keys: []string{"ssl.keyStore.password"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_TRUSTSTORE_FILE":     {keys: []string{"ssl.trustStore.location"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_TRUSTSTORE_TYPE":     {keys: []string{"ssl.trustStore.type"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_CLIENT_TRUSTSTORE_PASSWORD": {keys: []string{"ssl.trustStore.password"}, with: "TLS_CLIENT_ENABLE"},
	"TLS_QUORUM_ENABLE":              {keys: []string{"sslQuorum"}, on: "true", off: "false"},
	"TLS_QUORUM_CLIENT_AUTH":         {keys: []string{"ssl.quorum.clientAuth"}, with: "TLS_QUORUM_ENABLE"},
	"TLS_QUORUM_KEYSTORE_FILE":       {keys: []string{"ssl.quorum.keyStore.location"}, with: "TLS_QUORUM_ENABLE"},
	"TLS_QUORUM_KEYSTORE_TYPE":       {keys: []string{"ssl.quorum.keyStore.type"}, with: "TLS_QUORUM_ENABLE"},
	"TLS_QUORUM_KEYSTORE_PASSWORD":   {keys: []string{"ssl.quorum.keyStore.password"}, with: "TLS_QUORUM_ENABLE"},
	"TLS_QUORUM_TRUSTSTORE_FILE":     {keys: []string{"ssl.quorum.trustStore.location"}, with: "TLS_QUORUM_ENABLE"},
	"TLS_QUORUM_TRUSTSTORE_TYPE":     {keys: []string{"ssl.quorum.trustStore.type"}, with: "TLS_QUORUM_ENABLE"},
	"TLS_QUORUM_TRUSTSTORE_PASSWORD": {keys: []string{"ssl.quorum.trustStore.password"}, with: "TLS_QUORUM_ENABLE"},
}

// imageEntries translates an image's environment variable into settings.
func (l *loader) imageEntries(v imageVariable, value string, origin sourcePlace) []sourceEntry {
	switch {
	case v.why != "":
		if !inOfficialImage(l.env) || value != officialDefaults[origin.name] {
			l.idle = append(l.idle, idleSetting{origin: origin, why: v.why})
		}
		return nil
	case v.with != "" && !isTruthy(l.imageValue("ZOO_"+v.with)):
		return nil
	case v.on != "" && isTruthy(value):
		value = v.on
	case v.on != "":
		if !slices.Contains([]string{"0", "no", "false"}, strings.ToLower(value)) {
			l.warn(origin, "", "treated as no, as in Bitnami's image; only yes, true and 1, without quotes, enable it")
		}
		value = v.off
	case slices.Contains(v.keys, "log.level"):
		value = logLevel(value)
	}
	var entries []sourceEntry
	for _, key := range v.keys {
		if value != "" {
			entries = append(entries, sourceEntry{key: key, value: value, origin: origin})
		}
	}
	return entries
}

// logLevel extracts the level from a log4j rule such as INFO,CONSOLE. Levels above error map to error, and ALL maps to trace.
func logLevel(rule string) string {
	level, _, _ := strings.Cut(strings.ToLower(rule), ",")
	switch level = strings.TrimSpace(level); level {
	case "fatal", "off":
		return "error"
	case "all":
		return "trace"
	}
	return level
}
