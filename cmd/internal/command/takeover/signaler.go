package takeover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
)

// Step is an action on a ZooKeeper process.
type Step string

// The steps that a hook or the operator performs.
const (
	Freeze Step = "freeze"
	Thaw   Step = "thaw"
	Kill   Step = "kill"
)

// signal returns the name of the signal that performs the step.
func (s Step) signal() string {
	switch s {
	case Freeze:
		return "STOP"
	case Thaw:
		return "CONT"
	}
	return "KILL"
}

// A signaler sends SIGSTOP, SIGCONT and SIGKILL to ZooKeeper's processes, through a hook or by prompting the operator.
type signaler interface {
	// The do method applies a step to the members. It may return before the step has taken effect.
	do(ctx context.Context, step Step, members []zkMember) error
	// automatic reports whether steps are performed without the operator, and so take effect soon after they are requested.
	automatic() bool
	// release is called when no member needs to be thawed any longer.
	release()
}

// manualSignaler prints the commands for the operator to run. The caller detects when they have taken effect.
type manualSignaler struct{ out io.Writer }

func (p manualSignaler) do(_ context.Context, step Step, members []zkMember) error {
	for _, k := range members {
		fmt.Fprintf(p.out, "  on %-16s %s\n", k.host()+":", signal(step, k))
	}
	return nil
}

func (manualSignaler) automatic() bool { return false }

func (manualSignaler) release() {}

// signal returns a shell command that signals only the process listening on a member's client port.
func signal(step Step, k zkMember) string {
	port := k.Client[strings.LastIndexByte(k.Client, ':')+1:]
	return fmt.Sprintf("sudo fuser -k -%s %s/tcp", step.signal(), port)
}

// hookTimeout is how long a hook may run for one member.
const hookTimeout = 10 * time.Second

// hook runs a command for each step and member. While a member is frozen, a separate guard process stands by and thaws the member if
// this process exits without doing so.
type hook struct {
	text    string // shell command
	timeout time.Duration
	out     io.Writer
	mu      sync.Mutex
	guards  map[string]func() // functions that dismiss the guards, by member address
}

func newHook(text string, out io.Writer) *hook {
	return &hook{text: text, timeout: hookTimeout, out: out, guards: map[string]func(){}}
}

func (*hook) automatic() bool { return true }

func (h *hook) do(ctx context.Context, step Step, members []zkMember) error {
	errs := make([]error, len(members))
	var all sync.WaitGroup
	for i, k := range members {
		all.Go(func() { errs[i] = h.one(ctx, step, k) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (h *hook) one(ctx context.Context, step Step, k zkMember) error {
	if step == Freeze {
		if err := h.guard(k); err != nil {
			return err
		}
	}
	limited, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	cmd := exec.CommandContext(limited, "/bin/sh", "-c", h.text)
	cmd.Env = environment(step, k)
	out := &lockedWriter{h: h}
	cmd.Stdout, cmd.Stderr = out, out
	operate.NewProcessGroup(cmd) // keep Ctrl-C from reaching the hook; this process handles it by undoing the steps
	cmd.Cancel = func() error { return operate.KillGroup(cmd.Process) }
	cmd.WaitDelay = time.Second
	err := cmd.Run()
	if err != nil && ctx.Err() == nil && limited.Err() != nil {
		err = fmt.Errorf("timed out after %v", h.timeout)
	}
	if err != nil {
		return fmt.Errorf("--hook failed to %s %s: %w", step, k.Client, err)
	}
	if step != Freeze {
		h.dismiss(k)
	}
	return nil
}

// environment returns the environment variables that specify a hook's step and member.
func environment(step Step, k zkMember) []string {
	all := append(os.Environ(), "STEP="+string(step), "SIGNAL="+step.signal(), "MEMBER_HOST="+k.host(), "MEMBER_CLIENT="+k.Client)
	if k.ID != 0 {
		all = append(all, fmt.Sprintf("MEMBER_ID=%d", k.ID))
	}
	return all
}

// guard starts a process that reads from a pipe and thaws the member if this process dies. The guard detects that case when the pipe
// closes before a line has been written to it.
func (h *hook) guard(k zkMember) error {
	cmd := exec.Command("/bin/sh", "-c", `read -r done || exec /bin/sh -c "$0"`, h.text)
	cmd.Env = environment(Thaw, k)
	operate.NewProcessSession(cmd) // the guard survives if this process's terminal is closed
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Errorf("failed to start the guard process that thaws %s if this command dies: %w", k.Client, err)
	}
	h.dismiss(k)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.guards[k.Client] = func() {
		_, _ = io.WriteString(in, "done\n")
		_ = in.Close()
		_ = cmd.Wait()
	}
	return nil
}

func (h *hook) release() {
	h.mu.Lock()
	guards := h.guards
	h.guards = map[string]func(){}
	h.mu.Unlock()
	for _, dismiss := range guards {
		dismiss()
	}
}

// dismiss stops the guard of a member that is no longer frozen.
func (h *hook) dismiss(k zkMember) {
	h.mu.Lock()
	guard := h.guards[k.Client]
	delete(h.guards, k.Client)
	h.mu.Unlock()
	if guard != nil {
		guard()
	}
}

// lockedWriter lets concurrent hooks share one output.
type lockedWriter struct{ h *hook }

func (w *lockedWriter) Write(p []byte) (int, error) {
	w.h.mu.Lock()
	defer w.h.mu.Unlock()
	return w.h.out.Write(p)
}
