package config

import (
	"fmt"
	"strings"
	"testing"
)

// TestTextHidesSecrets also covers old passwords in comments and settings of other programs, both of which are common in real files.
func TestTextHidesSecrets(t *testing.T) {
	for _, text := range []string{
		"ssl.keyStore.password=hunter2",
		"ssl.keyStore.password hunter2",
		"ssl.keyStore.password=\\\n  hunter2\\\n hunter2",
		"ssl.keyStore.pass\\u0077ord=hunter2",
		"zookeeper.DigestAuthenticationProvider.superDigest = super:hunter2",
		"my.secret=hunter2",
		"db.pass=hunter2",
		"apiToken: hunter2",
		"AWS_SECRET_ACCESS_KEY=hunter2",
		"aws.access-key=hunter2",
		"#ssl.keyStore.password=hunter2 hunter2",
		"  ! ssl.trustStore.password : hunter2",
		"# ssl.keyStore.password hunter2",
		"# ssl.keyStore.password=\\\n#  hunter2",
		"# the super user's password is hunter2",
		"#SERVER_JVMFLAGS=\"-Xmx1g -Dzookeeper.ssl.keyStore.password=hunter2 -Dx=1\"",
		"-Dzookeeper.ssl.quorum.keyStore.password=hunter2",
		"jvm.flags=-Djavax.net.ssl.keyStorePassword=hunter2",
		"# org.apache.zookeeper.server.auth.DigestLoginModule required user_bob=\"hunter2\";",
		"user_super=\"hunter2\"",
		"# username=\"bob\" password=\"hunter2\"",
		"# addauth digest super:hunter2",
		"# setAcl / digest:ann:hunter2:cdrwa,world:anyone:r",
		"# admin.viewers=ip:10.0.0.1,digest:ann:hunter2",
		"admin.operators=digest:ann:hunter2",
		"# curl -H 'Authorization: digest root:hunter2' http://zk1:8080/commands/snapshot",
		"# curl -u ann:hunter2 http://zk1:8080/metrics",
		"stage.audit.url=https://bob:hunter2@log.example/x",
		"# see https://bob:hun@ter2hunter2@log.example/x",
		"\ufeff#password=hunter2",
	} {
		entries, _ := parseProperties("f", []byte(text))
		got := redactText([]byte("tickTime=1\n"+text+"\nend=1"), shifted(entries))
		if strings.Contains(got, "hunter2") || !strings.Contains(got, hidden) {
			t.Errorf("%q is shown as %q", text, got)
		}
		if !strings.HasPrefix(got, "tickTime=1\n") || !strings.HasSuffix(got, "\nend=1") {
			t.Errorf("%q hides its neighbours: %q", text, got)
		}
	}
}

// shifted moves entries down by one line.
func shifted(entries []sourceEntry) []sourceEntry {
	for i := range entries {
		entries[i].origin.line++
		entries[i].endLine++
	}
	return entries
}

// TestTextShowsSettings checks that settings that are not secret stay visible, even if their names resemble secrets.
func TestTextShowsSettings(t *testing.T) {
	text := strings.Join([]string{
		"# The usual file: http://zk.example:8080/commands, ask ops@example.com", "connection_throttle_tokens=5", "#connectionTokenFillTime=7",
		"dataDir=/var/secret/zk", "server.1=zk1:2888:3888;2181", "X509AuthenticationProvider.superUser=CN=ops", "admin.serverAddress=0.0.0.0",
		"# requests pass when there is room", "enforce.auth.schemes=digest",
	}, "\n")
	entries, _ := parseProperties("f", []byte(text))
	if got := redactText([]byte(text), entries); got != text {
		t.Errorf("got\n%s", got)
	}
}

// TestMessagesHideSecrets checks that errors and warnings contain no secrets, because they are logged.
func TestMessagesHideSecrets(t *testing.T) {
	files := memoryFiles{}
	text := "clientPort=x\ndataDir=/d\nstage.audit.token=hunter2\nstages=audit\ntickTime=http://bob:hunter2@h\nmyPassword=hunter2\nhunter=2"
	env := []string{
		"ZOO_CFG_EXTRA=ssl.keyStore.password=my hunter2", "JVMFLAGS=-Dssl.keyStore.password=my hunter2 -Dx.password=hunter2 -Xmx1g",
	}
	_, warnings, err := loadText(text, files, env, map[string]string{"ssl.keyStore.password": "hunter2"})
	if err == nil {
		t.Fatal("no error")
	}
	shown := err.Error()
	for _, w := range warnings {
		shown += "\n" + w.String()
	}
	if strings.Contains(shown, "hunter2") {
		t.Error(shown)
	}
}

func TestWebhookCredentialsAreHidden(t *testing.T) {
	const secret = "whsec_hunter2hunter2hunter2hunter2hunter2A"
	for _, id := range []string{"webhook", "admission"} {
		key := "stage." + id
		text := "dataDir=/d\nclientPort=2181\nstages=" + id + "\n" + key + ".secret=" + secret + "\n#" + key + ".url=http://127.0.0.1/hunter2\n"
		c, _, err := loadText(text+key+".url=http://127.0.0.1/hook?key=hunter2\n", nil, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if shown := fmt.Sprint(c.Text, c.Settings()); strings.Contains(shown, "hunter2") {
			t.Errorf("a credential is shown in %s", shown)
		}
		for _, env := range [][]string{nil, {"TROUPE_STAGE_" + strings.ToUpper(id) + "_URL=ftp://127.0.0.1/hunter2"}} {
			_, _, err = loadText(text, nil, env, nil)
			if err == nil || !strings.Contains(err.Error(), "the receiver's URL") || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s, %v: %v", id, env, err)
			}
		}
	}
}
