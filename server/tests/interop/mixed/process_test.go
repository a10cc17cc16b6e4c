package mixed

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
)

// A process runs the participants of another language. It reads lines of the form "TAG PARTICIPANT COMMAND ARGUMENT...", and writes
// "TAG ok RESULT" or "TAG error MESSAGE" when a command returns. The commands of one participant run in order, except for close. The
// process exits when its standard input ends.
type process struct {
	stdin  io.WriteCloser
	exited chan struct{}

	mu      sync.Mutex
	lastTag int
	pending map[string]chan result
}

func startProcess(name string, args ...string) (*process, error) {
	cmd := exec.Command(name, args...)
	cmd.Stderr = os.Stderr
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	p := &process{stdin: stdin, exited: make(chan struct{}), pending: map[string]chan result{}}
	go func() {
		defer close(p.exited)
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			p.deliver(lines.Text())
		}
		if err := cmd.Wait(); err != nil {
			fmt.Fprintf(os.Stderr, "%s failed: %v\n", name, err)
		}
	}()
	return p, nil
}

func (p *process) deliver(line string) {
	tag, rest, _ := strings.Cut(line, " ")
	status, text, _ := strings.Cut(rest, " ")
	p.mu.Lock()
	reply := p.pending[tag]
	delete(p.pending, tag)
	p.mu.Unlock()
	switch {
	case reply == nil:
		fmt.Fprintln(os.Stderr, line)
	case status == "ok":
		reply <- result{text: text}
	default:
		reply <- result{err: errors.New(text)}
	}
}

// call sends a command and waits for its reply.
func (p *process) call(participant string, command []string) (string, error) {
	reply := make(chan result, 1)
	p.mu.Lock()
	p.lastTag++
	tag := strconv.Itoa(p.lastTag)
	p.pending[tag] = reply
	p.mu.Unlock()
	if _, err := fmt.Fprintln(p.stdin, tag, participant, strings.Join(command, " ")); err != nil {
		return "", err
	}
	select {
	case r := <-reply:
		return r.text, r.err
	case <-p.exited:
		return "", errors.New("the process has exited")
	}
}

func (p *process) stop() {
	_ = p.stdin.Close()
	<-p.exited
}
