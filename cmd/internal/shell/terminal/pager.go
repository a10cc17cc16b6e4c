package terminal

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"regexp"

	"github.com/mattn/go-runewidth"
)

// ErrPagerLeft is returned when writing to a pager that the user has already quit.
var ErrPagerLeft = errors.New("the pager has exited")

// Pager shows text on the terminal on standard output. Text that is longer than the screen goes to $PAGER. As in git, the default is
// less, and "cat" or an empty value disables paging. If the pager is not installed, the text is printed directly. Control characters
// are passed through unchanged.
type Pager struct {
	screen        *Screen
	columns, rows int // the terminal size
	before, after func()
	held          bytes.Buffer // text buffered while it still fits on the screen
	height        int          // number of rows that the text needs
	program       *exec.Cmd
	in            io.WriteCloser // the pager's standard input; nil if the pager is not running
	through       bool           // write directly to the screen
}

// NewPager returns a Pager. The Pager calls the before function when the pager process takes over the terminal, and the after function
// when that process exits. If typing is false, the shell is not interactive and no pager process is started.
func NewPager(screen *Screen, typing bool, before, after func()) *Pager {
	return &Pager{
		screen: screen, before: before, after: after, through: !typing || pagerName() == "",
		columns: cmp.Or(Columns(), 80), rows: cmp.Or(Rows(), 24), // some terminals, such as serial consoles, report a size of 0
	}
}

func pagerName() string {
	name, set := os.LookupEnv("PAGER")
	if name == "cat" || set && name == "" || os.Getenv("TERM") == "dumb" {
		return ""
	}
	return cmp.Or(name, "less")
}

// Write implements io.Writer.
func (p *Pager) Write(text []byte) (int, error) {
	if p.in != nil {
		if n, err := p.in.Write(text); err != nil {
			return n, ErrPagerLeft
		}
		return len(text), nil
	}
	p.held.Write(text)
	for line := range bytes.Lines(text) {
		p.height += 1 + max(runewidth.StringWidth(string(line))-1, 0)/p.columns
	}
	if p.through {
		return len(text), p.release()
	}
	if p.height < p.rows { // leave a row for the prompt
		return len(text), nil
	}
	if err := p.start(); err != nil {
		p.through = true
		return len(text), p.release()
	}
	held := bytes.Clone(p.held.Bytes())
	p.held.Reset()
	if _, err := p.in.Write(held); err != nil {
		return 0, ErrPagerLeft
	}
	return len(text), nil
}

func (p *Pager) release() error {
	defer p.held.Reset()
	return p.screen.writeStyled(p.held.String())
}

// firstWord matches the program in a shell command line, including any quotes.
var firstWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\\.|[^\s|&;<>])+`)

// findProgram returns an error if the program in a shell command line is not installed. Starting the command would not detect this: sh
// would start successfully, and the text written to it would be lost.
func findProgram(command string) error {
	program, err := exec.Command("sh", "-c", "printf %s "+firstWord.FindString(command)).Output() // expands quotes, ~ and variables
	if err == nil {
		_, err = exec.LookPath(string(program))
	}
	return err
}

func (p *Pager) start() error {
	if err := findProgram(pagerName()); err != nil {
		return err
	}
	c := exec.Command("sh", "-c", "exec "+pagerName()) // $PAGER may include options
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	c.Env = os.Environ()
	for _, usual := range []string{"LESS=FRX", "LV=-c"} { // pass colors through and keep the text on the screen after exit
		if name, _, _ := bytes.Cut([]byte(usual), []byte("=")); os.Getenv(string(name)) == "" {
			c.Env = append(c.Env, usual)
		}
	}
	in, err := c.StdinPipe()
	if err != nil {
		return err
	}
	if err := p.screen.Flush(); err != nil {
		return err
	}
	p.before()
	if err := c.Start(); err != nil {
		p.after()
		return err
	}
	p.program, p.in = c, in
	return nil
}

// Close shows any remaining text and waits until the user quits the pager.
func (p *Pager) Close() error {
	if p.in == nil {
		return p.release()
	}
	p.in.Close()
	_ = p.program.Wait() // the pager's exit status is irrelevant
	p.after()
	return nil
}
