//go:build unix

package subject

import (
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	// settingVariable matches the variables from which a server takes settings. They could give it a real server's data directory.
	settingVariable = regexp.MustCompile(
		`^(TROUPE_|ZOO|KAFKA_)|JVMFLAGS|JAVA_(OPTS|OPTIONS|TOOL_OPTIONS)$|^(EXTRA_ARGS|ALLOW_ANONYMOUS_LOGIN|BITNAMI_DEBUG)$`)
	// secretArgument matches the end of an argument whose value must not appear in a report.
	secretArgument = regexp.MustCompile(`(?is)((?:password|secret|token|digest)[^=]*)(=.*)?$`)
)

// withoutSettings returns a command line that runs argv, in the same process, without the variables that configure a server. It also
// returns the names of those variables.
func withoutSettings(argv ...string) (command, removed []string) {
	command = []string{"env"}
	for _, pair := range slices.Sorted(slices.Values(os.Environ())) {
		if name, _, _ := strings.Cut(pair, "="); settingVariable.MatchString(name) {
			command, removed = append(command, "-u", name), append(removed, name)
		}
	}
	if removed == nil {
		return argv, nil
	}
	return slices.Concat(command, []string{"sh", "-c", `exec "$0" "$@"`}, argv), removed // env takes a path with "=" for an assignment
}

// deviations describes how a Troupe server differs from the standard configuration, and which variables it does not get.
func deviations(arguments, removed []string) (text string) {
	var with []string
	for _, name := range []string{"GOGC", "GOMAXPROCS", "GOMEMLIMIT"} {
		if value := os.Getenv(name); value != "" {
			with = append(with, name+"="+value)
		}
	}
	secretFollows := false
	for _, argument := range arguments {
		secret := secretArgument.FindStringSubmatch(argument)
		switch {
		case secretFollows:
			argument, secretFollows = "***", false
		case secret != nil && secret[2] != "":
			argument = strings.TrimSuffix(argument, secret[2]) + "=***"
		default:
			secretFollows = secret != nil && strings.HasPrefix(argument, "-") && !strings.Contains(argument, "=")
		}
		with = append(with, argument)
	}
	if with != nil {
		text += " (with " + strings.Join(with, " ") + ")"
	}
	if removed != nil {
		text += " (without the variables " + strings.Join(removed, ", ") + ")"
	}
	return text
}
