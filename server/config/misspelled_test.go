package config

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

const (
	minimalFile = "dataDir=/data\nclientPort=2181\n"
	refusal     = "might be a misspelled protection"
)

// protectionKeys lists the keys whose absence leaves a port open, or data in the clear.
var protectionKeys = strings.Fields(`admin.admins admin.auth admin.forceHttps admin.needClientAuth admin.operators admin.portUnification
	admin.viewers backup.keyFile client.portUnification enforce.auth.enabled enforce.auth.schemes java.security.auth.login.config
	join.token join.tokenFile metricsProvider.httpsPort metricsProvider.ssl.keyStore.location metricsProvider.ssl.need.client.auth
	metricsProvider.ssl.trustStore.location quorum.auth.enableSasl quorum.auth.learnerRequireSasl quorum.auth.serverRequireSasl
	sasl.passwords sasl.rootUsers sasl.users secureClientPort sessionRequireClientSASLAuth ssl.clientAuth ssl.clientHostnameVerification
	ssl.crl ssl.crl.location ssl.hostnameVerification ssl.keyStore.location ssl.ocsp ssl.quorum.client.keyStore.location
	ssl.quorum.clientAuth ssl.quorum.clientHostnameVerification ssl.quorum.crl ssl.quorum.crl.location ssl.quorum.hostnameVerification
	ssl.quorum.keyStore.location ssl.quorum.ocsp ssl.quorum.server.trustStore.location ssl.quorum.trustStore.location
	ssl.server.trustStore.location ssl.trustStore.location sslQuorum users.initialFile users.stored`)

// settingSource describes the input that sets one name to a value.
type settingSource struct {
	text  string // appended to the file; "-" means that there is no file
	env   string
	flag  string
	other string // the contents of java.env
}

// load reads the configuration, with name in place of KEY and its variable's name in place of NAME.
func (s settingSource) load(name string) (*Config, []Warning, error) {
	fill := strings.NewReplacer("KEY", name, "NAME", envName(name)).Replace
	text := minimalFile + fill(s.text)
	flags := map[string]string{}
	if s.text == "-" {
		text = "-"
	}
	if s.flag != "" {
		flags[fill(s.flag)] = "true"
	}
	files := memoryFiles{"java.env": fill(s.other), "/options": "-D" + name + "=true", "true": "Server {};"}
	return loadText(text, files, strings.Split(fill(s.env), ";"), flags)
}

var settingSources = []settingSource{
	{text: "KEY=true"}, {text: "zookeeper.KEY=true"}, {flag: "KEY"},
	{env: "TROUPE_NAME=true"}, {env: "ZOO_NAME=true"}, {env: "ZOO_CFG_KEY=true"},
	{env: "TROUPE_CFG_EXTRA=KEY=true"}, {env: "ZOO_CFG_EXTRA=KEY=true"}, {env: "TROUPE_DEFAULTS=KEY=true"},
	{env: "JVMFLAGS=-DKEY=true"}, {env: "SERVER_JVMFLAGS=-Dzookeeper.KEY=true"}, {env: "JVMFLAGS=@/options"},
	{env: "KAFKA_OPTS=-Dzookeeper.KEY=true"}, {env: "JAVA_TOOL_OPTIONS=-Dzookeeper.KEY=true"},
	{other: `SERVER_JVMFLAGS="-Dzookeeper.KEY=true"`},
}

// misspellings returns one misspelling of each kind, at position i.
func misspellings(name string, i int) []string {
	return []string{
		name[:i] + "q" + name[i+1:], name[:i] + name[i+1:], name[:i] + "x" + name[i:], name[:i-1] + name[i:i+1] + name[i-1:i] + name[i+1:],
		name[:i] + "\u200b" + name[i:], name[:i] + "\u0430" + name[i+1:], name[:i] + "." + name[i:], "\ufeff" + name + "\u00ad",
		strings.ToLower(name), strings.ToUpper(name), strings.ReplaceAll(name, ".", "_"), strings.ReplaceAll(name, ".", "-"),
		strings.ReplaceAll(name, ".", ""), "zookeeper." + name, "Zookeeper." + name, "zookeper." + name, "zookeeper" + name,
		"troupe." + name, "zk." + name, "-Dzookeeper." + name, "TROUPE_" + envName(name),
	}
}

func isRefused(err error) bool { return err != nil && strings.Contains(err.Error(), refusal) }

func TestProtectionsAreMarked(t *testing.T) {
	for _, key := range keyTable {
		if listed := slices.Contains(protectionKeys, key.name); listed != key.protection {
			t.Errorf("%s: listed %t, marked %t", key.name, listed, key.protection)
		}
	}
}

// TestMisspelledProtection checks that each spelling either sets the key or prevents the start.
func TestMisspelledProtection(t *testing.T) {
	slowtest.Mark(t)
	check := func(source settingSource, key, written string) {
		t.Helper()
		c, _, err := source.load(written)
		switch {
		case err == nil && !slices.ContainsFunc(c.Settings(), func(s Setting) bool { return s.Key == key && s.Source != "default" }):
			t.Errorf("%+v: the server starts without %s, written as %+q", source, key, written)
		case isRefused(err) && !strings.Contains(err.Error(), key):
			t.Errorf("%+v: %+q is not recognized as %s: %v", source, written, key, err)
		}
	}
	for _, key := range protectionKeys {
		for _, source := range settingSources {
			for _, written := range misspellings(key, 2) {
				check(source, key, written)
			}
		}
		for i := 1; i < len(key); i++ {
			for _, written := range misspellings(key, i)[:7] {
				if isKnownKey(written) {
					continue
				}
				if _, _, err := settingSources[0].load(written); !isRefused(err) {
					t.Errorf("%+q: got %v", written, err)
				}
			}
		}
	}
}

func TestMisspelledProtectionInOtherForms(t *testing.T) {
	const advice = "sslQuorum (TROUPE_SSL_QUORUM)?"
	var many strings.Builder
	for i := range 2 * warningsMax {
		fmt.Fprintf(&many, "unrelated%d=1\n", i)
	}
	for source, want := range map[settingSource]string{
		{text: many.String() + "sslQuorun=true"}:                   "zoo.cfg:403",
		{text: "sslQuorum=false\nsslquorum=true"}:                  "sslQuorum?",
		{text: "ssl quorum=true"}:                                  "sslQuorum?",
		{text: "export TROUPE_SSL_QUORUM=true"}:                    "sslQuorum?",
		{text: "sessionRequireClientSASL=true"}:                    "sessionRequireClientSASLAuth?",
		{text: "ssl\u200bQuorum=true"}:                             `"ssl\u200bQuorum"`,
		{text: "join.tokn=hunter2\nstartScripts.strict=false"}:     "join.token?",
		{env: "troupe_ssl_quorum=true"}:                            advice,
		{env: "TROUP_SSL_QUORUM=true"}:                             advice,
		{env: "TROUPESSL_QUORUM=true"}:                             advice,
		{env: "zookeeper.sslQuorum=true"}:                          advice,
		{env: "TROUPE_SECURE_CLEINT_PORT=2281"}:                    "TROUPE_SECURE_CLIENT_PORT",
		{env: "ZOO_ENABLE_AUHT=yes"}:                               "ZOO_ENABLE_AUTH?",
		{env: "ZOO_TLS_CLIENT_ENABLED=yes"}:                        "ZOO_TLS_CLIENT_ENABLE?",
		{env: "ZOO_TLS_QUORUM_ENABLED_FILE=/options"}:              "ZOO_TLS_QUORUM_ENABLE?",
		{text: "-", env: "ZOOKEEPER_SECURE_CLEINT_PORT=2281"}:      "secureClientPort",
		{text: "-", env: "ZOOKEEPER_SSL_QUORUN=true"}:              advice,
		{text: "-", env: "ZOOKEEPER_ENFORCE_AUTH_ENABLE=true"}:     "enforce.auth.enabled",
		{env: "JVMFLAGS=-dzookeeper.sslQuorum=true"}:               "-Dzookeeper.sslQuorum",
		{env: "KAFKA_OPTS=-Djava.securty.auth.login.config=/jaas"}: "-Djava.security.auth.login.config",
		{env: "KAFKA_OPTS=-Dzookeeper.admin.auth=true"}:            "TROUPE_ADMIN_AUTH",
		{other: `JVMFLAGS="-Dzookeeper.sslQuorun=$(lookup)"`}:      "-Dzookeeper.sslQuorum",

		{text: "-", env: "ZOOKEEPER_CLIENT_PORT=1;ZOO_CFG_EXTRA=sslQuorun=true tickTime=x"}: "sslQuorum",
	} {
		_, _, err := source.load("")
		if !isRefused(err) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.80q: got %v, want a refusal with %q", fmt.Sprint(source), err, want)
		}
	}
}

func TestProtectionWithOrWithoutEnabled(t *testing.T) {
	for _, key := range []string{"ssl.quorum.enabled", "ssl.quorum.enable", "sslQuorumEnabled", "admin.auth.enabled", "enforce.auth"} {
		if _, _, err := Load("", nil, map[string]string{key: "true"}); !isRefused(err) {
			t.Errorf("%s: %v", key, err)
		}
	}
}

// TestOtherNamesAreNotMisspellings checks the names that ZooKeeper, its images, Kubernetes and other programs use.
func TestOtherNamesAreNotMisspellings(t *testing.T) {
	slowtest.Mark(t)
	listing, err := os.ReadFile("testdata/zookeeper-3.10")
	if err != nil {
		t.Fatal(err)
	}
	keys := strings.Fields(string(listing) + ` requireClientAuthScheme jaasLoginRenew maintain_connection_despite_sasl_failure traceFile
		ssl.quorum.sslProvider ssl.quorum.authProvider ssl.client.enable ssl.endpoint.identification.algorithm ssl.revocationEnabled
		ssl.server.keyStore.location ssl.client.trustStore.location ssl.quorum.server.keyStore.location ssl.quorum.client.trustStore.location
		quorum.auth.server.loginContext quorum.auth.learner.loginContext sasl.server.username sasl.client.config set.acl
		stage.admin.auth stage.ssl.quorum ticktime clientport metricsProvider.httpport ssl.keystore.type admin.port my.company.setting`)
	for _, key := range keyTable {
		if !key.family && !key.own {
			keys = append(keys, key.name)
		}
	}
	for _, key := range keys {
		for _, source := range settingSources {
			if _, _, err := source.load(key); isRefused(err) {
				t.Errorf("%+v: %v", source, err)
			}
		}
	}

	variables := strings.Fields(`ZOO_BASE_DIR ZOO_VOLUME_DIR ZOO_DEFAULT_CONF_DIR ZOO_CONF_FILE ZOO_BIN_DIR ZOO_PID_FILE ZOO_DAEMON_USER
		ZOO_DAEMON_GROUP ZOO_ALLOW_ANONYMOUS_LOGIN ZOO_FIPS_MODE ZOO_NAME ZOO_ENV_ZOO_ENABLE_AUTH ZOOCFGDIR ZOOBINDIR
		TROUPE_SERVER TROUPE_ADMIN TROUPE_AUTH TROUPE_AUTH_FILE TROUPE_SASL_USER TROUPE_SASL_PASSWORD TROUPE_SASL_PASSWORD_FILE TROUPE_TLS
		TROUPE_TLS_KEY_STORE TROUPE_TLS_TRUST_STORE TROUPE_AGE_KEY_FILE TROUPE_BENCH_FROM_ENV TROUPE_JAAS TROUPE_STAGE_SSL_QUORUM
		ZOOKEEPER_SSL_OCPS ZOOKEEPER_SSL_QUORUM_OCPS ZOOKEEPER_SSL_KEYSTORE_FILENAME ZOOKEEPER_SASL_ENABLED ZOOKEEPER_SASL_USER
		ZOOKEEPER_ENABLE_AUTH SSL_QUORUM ADMIN_AUTH GROUP_ADMIN_AUTH`)
	for name := range imageVariables {
		variables = append(variables, "ZOO_"+name, "ZOO_"+name+"_FILE")
	}
	for name := range confluentVariables {
		variables = append(variables, confluentPrefix+name)
	}
	for i := range variables {
		variables[i] += "=1"
	}
	for _, service := range strings.Fields("TROUPE ZOO ZOOKEEPER TROUPE_SECURE TROUPE_SECURE_CLIENT TROUPE2_SECURE_CLIENT TROUPE_SSL") {
		for _, rest := range strings.Fields(`_SERVICE_HOST=10.0.0.1 _SERVICE_PORT=2281 _SERVICE_PORT_SECURE_CLIENT=2281 _PORT=tcp://10.0.0.1:2281
			_PORT_2281_TCP=tcp://10.0.0.1:2281 _PORT_2281_TCP_PORT=2281 _PORT_2281_TCP_PROTO=tcp _PORT_2281_TCP_ADDR=10.0.0.1`) {
			variables = append(variables, service+rest)
		}
	}
	variables = append(variables, "JAVA_OPTS=-Dssl.keystore.location=/a -Dadmin.auth=true", "JVMFLAGS=-Djavax.net.ssl.keyStore=/a "+
		"-Dcom.sun.management.jmxremote.ssl.need.client.auth=true -Djava.security.auth.policy=/a -Dcom.sun.net.ssl.checkRevocation=true")
	for _, variable := range variables {
		for _, text := range []string{minimalFile, "-"} {
			if _, _, err := loadText(text, nil, []string{variable}, nil); isRefused(err) {
				t.Errorf("%s: %v", variable, err)
			}
		}
	}
}
