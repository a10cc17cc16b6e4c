package config

import (
	"bufio"
	"fmt"
	"io"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
)

const helpIntro = `Configuration keys

The configuration file (zoo.cfg) uses Java properties syntax: one key=value per line, # starts a
comment, and a trailing backslash continues the line. An unknown key causes a warning, or prevents
startup if it resembles one for logins, TLS or encryption. An invalid value prevents startup,
unless ZooKeeper tolerates it.

If no file is given, the server reads $ZOO_CONF_DIR/zoo.cfg (or $ZOOCFGDIR/$ZOOCFG) or /conf/zoo.cfg,
if one of them exists. A few keys have a different default when there is no configuration file.

A key can be set in several places. From lowest to highest precedence, they are:

1. The built-in default.
2. The environment variable TROUPE_DEFAULTS.
3. A -Dkey=value option in SERVER_JVMFLAGS, JVMFLAGS, KAFKA_OPTS, JAVA_OPTS or a similar variable, or in
   a file such as java.env next to the configuration file. See "troupe help java-options".
4. The configuration file.
5. The environment variable ZOO_<NAME>.
6. The environment variable TROUPE_<NAME>.
7. A command-line flag.

<NAME> is shown in brackets after the description of each key; the underscores inside it are optional.
ZOO_SERVERS, ZOO_CFG_EXTRA and TROUPE_DEFAULTS hold several key=value pairs separated by spaces. Every
ZooKeeper key may also be written with the prefix "zookeeper.".

As in ZooKeeper's container images, ZOO_* variables are ignored when the server finds a configuration
file at one of the default paths above, and the myid file overrides ZOO_MY_ID. The variables of
Bitnami's image and the ZOOKEEPER_* variables of Confluent's are also supported; see troupe help containers.

Values are interpreted as ZooKeeper interprets them: only "yes" turns skipACL on, and only "no" turns
forceSync off. The server logs a warning at startup when the result may be unexpected.
`

// helpWidth is where lines of the help are broken.
const helpWidth = 100

// WriteHelp prints the text of `troupe serve --help-config`: each key with its values, default, variable and effect. It includes the keys
// of stages that the program adds without registering them.
func WriteHelp(w io.Writer, stages []custom.Spec) error {
	out := bufio.NewWriter(w)
	out.WriteString(helpIntro)
	for _, group := range keyGroups {
		fmt.Fprintf(out, "\n%s\n", strings.ToUpper(group.title))
		if group.intro != "" {
			writeWrapped(out, group.intro, "")
		}
		out.WriteString("\n")
		for _, key := range group.keys {
			key.writeHelp(out)
		}
	}
	writeStagesHelp(out, stages)
	return out.Flush()
}

func (k *keyRow) writeHelp(out *bufio.Writer) {
	const columns = "  %-40s %-24s %s"
	line := fmt.Sprintf(columns, k.helpName(), k.helpRange(), k.helpDefault())
	if k.differs { // the default with a configuration file goes on a second line
		line = strings.Replace(line, "; ", ";\n"+fmt.Sprintf(columns, "", "", ""), 1)
	}
	out.WriteString(strings.TrimRight(line, " ") + "\n")
	writeWrapped(out, k.helpText(), "      ")
}

// helpName returns the key's name, with the placeholder of a family of keys, as in server.N.
func (k *keyRow) helpName() string {
	if k.family {
		return k.name + k.param
	}
	return k.name
}

// helpText returns the key's description, followed by its aliases and its environment variable.
func (k *keyRow) helpText() string {
	text := k.effect
	if len(k.aliases) > 0 {
		text += " Aliases: " + strings.Join(k.aliases, ", ") + "."
	}
	if k.unused != "" {
		text += " Has no effect: " + k.unused + "."
	}
	if !k.family || k.unused == "" {
		text += " [" + k.variable() + "]"
	}
	return text
}

func (k *keyRow) helpRange() string {
	if k.family {
		return "" // The effect tells the form.
	}
	return k.rangeText()
}

// variable is what the help calls a key's variable.
func (k *keyRow) variable() string {
	switch {
	case k == stageFamily:
		return stageVariables + "<ID>_<KEY>"
	case k.family:
		return envName(k.name) + "N"
	}
	return envName(k.name)
}

// helpDefault describes the default, for a server with and without a file where they differ.
func (k *keyRow) helpDefault() string {
	if k.family {
		return ""
	}
	show := func(v string) string {
		if v == "" {
			return "none"
		}
		return v
	}
	if k.derived != "" && !k.differs {
		return "default: " + k.derived
	}
	if k.differs {
		file := show(k.fallbackFile) + " with a configuration file"
		if k.derived != "" {
			file = k.derived
		}
		return fmt.Sprintf("default %s without a configuration file; %s", show(k.fallback), file)
	}
	return "default " + show(k.fallback)
}

// writeWrapped writes text broken at blanks, each line after indent.
func writeWrapped(out *bufio.Writer, text, indent string) {
	line := indent
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > helpWidth && line != indent {
			out.WriteString(line + "\n")
			line = indent
		}
		if line != indent {
			line += " "
		}
		line += word
	}
	out.WriteString(line + "\n")
}
