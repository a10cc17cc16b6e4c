package connect

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
)

// authenticatedUser logs in to a server that knows the user ann, and returns the user that the server authenticated.
func authenticatedUser(t *testing.T, m sasl.Mechanism) string {
	t.Helper()
	if m == nil {
		return "nobody"
	}
	if m.Name() != digestmd5.Name {
		return m.Name()
	}
	server, err := digestmd5.NewServer(digestmd5.Clients, func(user string) (string, bool) { return "geheim", user == "ann" }).Start("")
	if err != nil {
		t.Fatal(err)
	}
	client, err := m.Start("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	var token []byte
	for {
		reply, done, err := client.Step(token)
		if done {
			return server.User()
		}
		if err == nil {
			token, _, err = server.Step(reply)
		}
		if err != nil {
			return fmt.Sprint("error ", err)
		}
	}
}

func TestWaysToLogIn(t *testing.T) {
	type variables = map[string]string
	const module = " {\n org.apache.zookeeper.server.auth.DigestLoginModule required username=\"ann\" password=\"geheim\";\n};\n"
	client, server := write(t, "client", "Client"+module+"Other"+module), write(t, "server", "Server { X required; };")
	password := write(t, "password", "geheim\r\n")
	option := "-Djava.security.auth.login.config=" + client
	profiles := "[prod]\nsasl-user=ann\nsasl-password=geheim\n"
	for name, c := range map[string]struct {
		args      string
		variables variables
		want      string
	}{
		"none":                      {"", nil, "nobody"},
		"password of a file":        {"--sasl-user ann --sasl-password-file " + password, nil, "ann"},
		"of a variable":             {"--sasl-user ann", variables{"TROUPE_SASL_PASSWORD": "geheim"}, "ann"},
		"asked for":                 {"--sasl-user ann", nil, "ann"},
		"of a profile":              {"--context prod", nil, "ann"},
		"wrong":                     {"--sasl-user ann", variables{"TROUPE_SASL_PASSWORD": "falsch"}, "error SASL authentication refused"},
		"JAAS":                      {"--jaas " + client, nil, "ann"},
		"another section":           {"--jaas-section Other --jaas " + client, nil, "ann"},
		"section that isn't there":  {"--jaas " + server, nil, "no such section"},
		"two ways":                  {"--sasl-user ann --jaas " + client, nil, "choose one"},
		"Kerberos":                  {"--kerberos", nil, "GSSAPI"},
		"Java's option":             {"", variables{"CLIENT_JVMFLAGS": option}, "ann"},
		"a server's":                {"", variables{"JVMFLAGS": "-Djava.security.auth.login.config=" + server}, "nobody"},
		"Java's file is missing":    {"", variables{"JVMFLAGS": option + "x"}, "add -Dzookeeper.sasl.client=false"},
		"missing, but switched off": {"", variables{"JVMFLAGS": option + "x -Dzookeeper.sasl.client=false"}, "nobody"},
		"switched off":              {"", variables{"JVMFLAGS": "-Dzookeeper.sasl.client=false " + option}, "nobody"},
		"a flag before Java's":      {"--kerberos", variables{"JVMFLAGS": option}, "GSSAPI"},
		"a flag against a variable": {"--kerberos=false", variables{"TROUPE_SASL_USER": "ann"}, "nobody"},
	} {
		_, to, err := given{args: c.args, variables: c.variables, profiles: profiles, answer: "geheim"}.connect(t)
		got := fmt.Sprint(err)
		if err == nil {
			got = authenticatedUser(t, to.SASL)
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "geheim") {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestNobodyToAskForAPassword(t *testing.T) {
	_, _, err := given{args: "--sasl-user ann"}.connect(t)
	if err == nil || !strings.Contains(err.Error(), "TROUPE_SASL_PASSWORD") {
		t.Errorf("error %v", err)
	}
}

func TestLineEndInAVariableKeepsItsEarlierIdentity(t *testing.T) {
	_, to, err := given{variables: map[string]string{"TROUPE_AUTH": "digest:amy:pw\n"}}.connect(t)
	if err != nil || len(to.Auth) != 2 || string(to.Auth[0].Auth) != "amy:pw" || string(to.Auth[1].Auth) != "amy:pw\n" {
		t.Errorf("got %+v, %v", to, err)
	}
}
