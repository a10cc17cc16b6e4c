package terminal

import (
	"errors"
	"io"
	"os"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/troupekeeper/troupe/messages/text"
)

// ErrInterrupted indicates that the user discarded the current line with Ctrl-C.
var ErrInterrupted = errors.New("interrupted")

// These sequences turn bracketed paste mode on and off. In that mode, a newline in pasted text does not submit the line.
const markPastes, dontMarkPastes = "\x1b[?2004h", "\x1b[?2004l"

// Completer returns completions for the word at pos, which is an offset into line in characters.
type Completer func(line string, pos int) Completion

// Completion holds the candidates for a word. The completed line is Head + one element of Words + Tail.
type Completion struct {
	Head  string
	Words []string // a trailing slash indicates that the word can continue
	Tail  string
	More  string // a sentence about omitted candidates, shown below the list
}

// keyboard is a terminal that delivers individual key presses.
type keyboard interface {
	source
	Columns() int // 0 if unknown
	// Typing(true) makes Ctrl-C arrive as a key. After Typing(false), Ctrl-C sends a signal, which stops the running command.
	Typing(on bool)
	Close()
}

// Editor reads lines from the terminal on standard input and output. Its history is saved across runs.
type Editor struct {
	screen   *Screen
	keyboard keyboard // nil on terminals that cannot move the cursor
	keys     keyReader
	complete Completer
	history  history

	prompt       Prompt
	width        int // terminal width at the last redraw; the cursor field is the cursor's column at that time
	cursor       int
	line         input
	draft        string // the line as typed before the user started browsing the history
	historyIndex int    // index into the history; equal to the history's length for a new line
	searched     *search
	tabs         int // number of consecutive Tab presses
	// slashed is true if Tab has appended a slash to a word. If the user ends the word there, the slash is removed. If the word started
	// with a quote character, which is stored in the quote field, the closing quote is inserted instead.
	slashed bool
	quote   string
}

// NewEditor takes control of the terminal until Close is called. It loads the history from the given file; an empty name disables
// saving. A failure to save the history is not fatal and is reported to the warnings writer. The completer may be nil.
func NewEditor(screen *Screen, file string, warnings io.Writer, complete Completer) *Editor {
	return newEditor(screen, openKeyboard(), file, warnings, complete)
}

func newEditor(screen *Screen, k keyboard, file string, warnings io.Writer, complete Completer) *Editor {
	e := &Editor{screen: screen, keyboard: k, complete: complete, history: history{file: file, warnings: warnings}}
	e.keys.in = k
	e.history.load()
	return e
}

// Close restores the terminal's original mode.
func (e *Editor) Close() {
	if e.keyboard != nil {
		e.keyboard.Close()
	}
}

// Reopen takes control of the terminal again after Close.
func (e *Editor) Reopen() {
	if e.keyboard != nil {
		e.keyboard = openKeyboard()
		e.keys.in = e.keyboard
	}
}

// Remember adds a line to the history and its file.
func (e *Editor) Remember(text string) { e.history.add(text) }

// Ask shows the prompt and returns the line that the user enters. Pasted text may contain newlines. Ask returns ErrInterrupted on
// Ctrl-C, and io.EOF on Ctrl-D at an empty line.
func (e *Editor) Ask(prompt Prompt) (string, error) {
	if e.keyboard == nil {
		return e.screen.readPlainLine(os.Stdin, prompt.String())
	}
	e.line = input{cut: e.line.cut}
	e.historyIndex, e.draft, e.searched, e.tabs, e.slashed = len(e.history.entries), "", nil, 0, false
	e.width = 0
	e.keyboard.Typing(true)
	defer e.keyboard.Typing(false)
	e.screen.control(markPastes)
	defer e.screen.control(dontMarkPastes)
	e.prompt = prompt
	if _, fits := prompt.fit(e.columns()); !fits {
		e.screen.control(prompt.cut(e.columns()-1).colored() + "\n")
		e.prompt = Prompt{{Text: shortPrompt}}
	}
	e.draw()
	for {
		k, err := e.keys.next()
		if err == nil {
			err = e.press(k)
		}
		switch {
		case errors.Is(err, errEntered):
			e.leave("")
			return string(e.line.text), nil
		case errors.Is(err, ErrInterrupted):
			e.leave("^C")
			return "", err
		case err != nil:
			e.screen.Leave("")
			return "", err
		}
		if !e.keys.waiting() {
			e.draw()
		}
	}
}

// Answer asks a question and returns the user's reply, or "" on Ctrl-C. The last line of the question serves as the prompt. Completion
// is disabled.
func (e *Editor) Answer(question string) string {
	question = text.PrintableLines(question)
	last := strings.LastIndexByte(question, '\n') + 1
	e.screen.control(question[:last])
	complete := e.complete
	e.complete = nil
	defer func() { e.complete = complete }()
	answer, err := e.Ask(Prompt{{Text: question[last:]}})
	if err != nil {
		return ""
	}
	return answer
}

// errEntered signals that the user has submitted the line.
var errEntered = errors.New("entered")

// press handles a key.
func (e *Editor) press(k key) error {
	if k != tab {
		e.tabs = 0
	}
	switch {
	case !e.slashed:
	case k == enter || k == lineFeed || k == ' ':
		e.line.remove(e.line.at - 1)
		e.line.insert([]rune(e.quote))
	case e.quote != "" && k == key(e.quote[0]):
		e.line.remove(e.line.at - 1)
	}
	e.slashed = e.slashed && k == tab
	if e.searched != nil && e.seek(k) {
		return nil
	}
	switch k {
	case enter, lineFeed:
		return errEntered
	case ctrlC:
		return ErrInterrupted
	case ctrlD:
		if len(e.line.text) == 0 {
			return io.EOF
		}
	case tab:
		return e.completeWord()
	case keyPaste:
		e.line.insert([]rune(e.keys.pasted))
		return nil
	case keyUp, ctrlP:
		e.browse(-1)
		return nil
	case keyDown, ctrlN:
		e.browse(1)
		return nil
	case ctrlR:
		e.searched = &search{before: string(e.line.text), index: len(e.history.entries)}
		return nil
	case ctrlL:
		e.screen.control("\x1b[H\x1b[2J")
		return nil
	case keyEscape, keyUnknown, ctrlG:
		return nil
	}
	e.historyIndex = len(e.history.entries)
	e.line.edit(k)
	return nil
}

// browse replaces the line with the next history entry that starts with the typed text. Moving past the newest entry restores the typed
// text.
func (e *Editor) browse(step int) {
	entries := e.history.entries
	if e.historyIndex == len(entries) {
		e.draft = string(e.line.text)
	}
	for i := e.historyIndex + step; i >= 0 && i <= len(entries); i += step {
		switch {
		case i == len(entries):
			e.line.set(e.draft)
		case strings.HasPrefix(entries[i], e.draft):
			e.line.set(entries[i])
		default:
			continue
		}
		e.historyIndex = i
		return
	}
}

func (e *Editor) columns() int {
	if n := e.keyboard.Columns(); n > 0 {
		return n
	}
	return 80
}

// draw redraws the line. The last column stays empty, because some terminals wrap when it is written.
func (e *Editor) draw() {
	columns := e.columns()
	if columns < e.width { // the terminal has shrunk and wrapped the previous row
		e.screen.Unwrap(e.cursor / columns)
	}
	prompt, room := e.visiblePrompt()
	line := e.line.view(room)
	text := strings.TrimRight(line, "\b")
	e.width, e.cursor = columns, columns-1-room+runewidth.StringWidth(text)-(len(line)-len(text))
	e.screen.Draw(prompt + line)
}

// visiblePrompt returns the prompt to display and the number of columns left for the line.
func (e *Editor) visiblePrompt() (prompt string, room int) {
	columns := e.columns()
	shown, _ := e.prompt.fit(columns)
	if e.searched != nil {
		shown = Prompt{{Text: e.searched.prompt()}}
	}
	if room = columns - runewidth.StringWidth(shown.String()) - 1; room < 1 {
		return "", max(columns-1, 1)
	}
	return shown.colored(), room
}

// leave finishes editing the line. If the line was not fully visible, it is printed again in full, including its newlines, so that it
// appears in the scrollback.
func (e *Editor) leave(sign string) {
	const longest = 4000
	e.searched = nil
	e.line.at = len(e.line.text)
	e.draw()
	s := string(e.line.text)
	prompt, room := e.visiblePrompt()
	hidden := strings.Contains(s, "\n") || !e.line.fits(room)
	if hidden && len(s) < longest {
		e.screen.Draw(prompt + text.PrintableLines(s))
	}
	e.screen.Leave(sign)
}
