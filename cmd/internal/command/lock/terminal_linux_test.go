//go:build full

package lock_test

import (
	"os/exec"
	"testing"
)

// onTerminal starts a process with a new controlling terminal.
func (f *fixture) onTerminal(name string, args ...string) process {
	if _, err := exec.LookPath(name); err != nil {
		f.Skip(err)
	}
	p := f.command(name, args...)
	p.StartOnTerminal()
	return p
}

// exchange types the keys, and waits for the reply.
func (p process) exchange(keys, reply string) {
	p.f.Helper()
	p.Type(keys)
	p.Stdout.Await(p.f, reply)
}

// lockedReader is a command line whose command reads from the terminal, and prints each line in brackets.
const lockedReader = `"$TROUPE" lock /l -- sh -c 'echo "[$?]"; while read line </dev/tty; do echo "[$line]"; done'`

func TestScriptGetsItsTerminalBackAfterCtrlC(t *testing.T) {
	c := setUp(t, 1).onTerminal("sh", "-c", `trap : INT; before=$(stty -g)
		"$TROUPE" lock /l -- sh -c 'stty -echo; read line; echo "[$line]"; exec cat'
		echo "code $?"; read line; test "$before" = "$(stty -g)" && echo "restored $line"`)
	c.exchange("one\n", "[one]")
	c.exchange("\x03", "code 130")
	c.exchange("two\n", "restored two")
}

func TestCtrlCEndsTheCallingScript(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"lock":     `"$TROUPE" lock --min-hold 1h /l -- sh -c 'echo ready; exec cat'`,
		"register": `"$TROUPE" register /r data -- sh -c 'echo ready; exec cat'`,
		"pipeline": `true | "$TROUPE" lock /l -- sh -c 'echo ready; exec sleep 1000'`,
	} {
		t.Run(name, func(t *testing.T) {
			c := setUp(t, 1).onTerminal("bash", "-c", `trap 'echo "last step: $step"' EXIT; step=first; `+line+"; step=second")
			c.exchange("", "ready")
			c.exchange("\x03", "last step: first")
		})
	}
}

func TestCommandInAPipelineGetsTheTerminalWhenItReads(t *testing.T) {
	c := setUp(t, 1).onTerminal("sh", "-c", "true | "+lockedReader+" | cat")
	c.exchange("one\n", "[one]")
}

func TestCtrlZSuspendsTheJobAndFgResumesIt(t *testing.T) {
	c := setUp(t, 1).onTerminal("bash", "--norc", "--noediting", "+o", "history", "-i")
	c.exchange(lockedReader+"\n", "[0]")
	c.exchange("\x1a", "Stopped")
	c.exchange("fg\none\n", "[one]")
	c.exchange("\x04echo code $?\n", "code 0")
}

func TestCtrlCStartsTheDrain(t *testing.T) {
	c := setUp(t, 1).onTerminal("sh", "-c", `trap : INT QUIT; ulimit -c 0
		"$TROUPE" register -v --drain 1h /r data -- sh -c 'echo "[ready]"; exec sleep 1000'; echo "code $?"`)
	c.exchange("", "[ready]")
	c.exchange("\x03", "deleting the node")
	c.exchange("\x1c", "code 131") // another Ctrl-C this soon would count as a duplicate
}

func TestCtrlCThatTheCommandHandlesStopsBackgroundProcesses(t *testing.T) {
	c := setUp(t, 1).onTerminal("sh", "-c", `trap : INT
		"$TROUPE" lock /l -- sh -c 'trap "exit 130" INT; (echo "[ready]"; exec sleep 1000) & wait'; echo "code $?"`)
	c.exchange("", "[ready]")
	c.exchange("\x03", "code 130")
}

func TestCtrlZSuspendsTheWaitForBackgroundProcesses(t *testing.T) {
	c := setUp(t, 1).onTerminal("bash", "--norc", "--noediting", "+o", "history", "-i")
	c.exchange(`"$TROUPE" lock -v /l -- sh -c 'until test -e end; do sleep 0.02; done & exit 4'`+"\n", "keeping the lock")
	c.exchange("\x1a", "Stopped")
	c.exchange(": >end; fg; echo code $?\n", "code 4")
}
