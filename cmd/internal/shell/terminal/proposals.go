package terminal

import (
	"fmt"
	"strings"

	"github.com/mattn/go-runewidth"
)

// manyProposals is the maximum number of candidates that are listed without asking.
const manyProposals = 100

// completeWord inserts the common prefix of all candidates. A second Tab lists them.
func (e *Editor) completeWord() error {
	if e.complete == nil {
		return nil
	}
	found := e.complete(string(e.line.text), e.line.at)
	proposals := found.Words
	if len(proposals) == 0 {
		return nil
	}
	word, before := commonPrefix(proposals), string(e.line.text)
	e.line.set(found.Head + word)
	e.line.text = append(e.line.text, []rune(found.Tail)...)
	if string(e.line.text) != before {
		e.slashed, e.quote = len(proposals) == 1 && strings.HasSuffix(word, "/"), ""
		if strings.HasPrefix(word, `"`) || strings.HasPrefix(word, "'") {
			e.quote = word[:1]
		}
	}
	if e.tabs++; len(proposals) == 1 || e.tabs < 2 {
		return nil
	}
	e.tabs = 0
	if len(proposals) > manyProposals && found.More == "" {
		if show, err := e.askForAll(len(proposals)); err != nil || !show {
			return err
		}
	} else {
		e.draw()
		e.screen.Leave("")
	}
	e.screen.control(InColumns(proposals, e.columns()))
	if found.More != "" {
		e.screen.control(found.More + "\n")
	}
	return nil
}

// askForAll asks whether to show a long list and reads one key. If the key is not an answer to the question, it is handled as normal
// input. The exception is a key that would submit the line: it only dismisses the question.
func (e *Editor) askForAll(n int) (bool, error) {
	e.draw()
	e.screen.Leave("")
	e.screen.Draw(fmt.Sprintf("Display all %d possibilities? (y or n) ", n))
	k, err := e.keys.next()
	if err != nil {
		return false, err
	}
	e.screen.Leave("")
	switch k {
	case 'y', 'Y':
		return true, nil
	case 'n', 'N', ' ', enter, lineFeed, ctrlD, backspace, keyEscape:
		return false, nil
	}
	return false, e.press(k)
}

func commonPrefix(words []string) string {
	common := []rune(words[0])
	for _, word := range words[1:] {
		i := 0
		for _, r := range word {
			if i == len(common) || common[i] != r {
				break
			}
			i++
		}
		common = common[:i]
	}
	return string(common)
}

// InColumns lays out words in as many columns as fit, filling each column from top to bottom.
func InColumns(words []string, width int) string {
	widest := 1
	for _, word := range words {
		widest = max(widest, runewidth.StringWidth(word)+2)
	}
	columns := max(width/widest, 1)
	rows := (len(words) + columns - 1) / columns
	var b strings.Builder
	for row := range rows {
		for i := row; i < len(words); i += rows {
			b.WriteString(words[i])
			if i+rows < len(words) {
				b.WriteString(strings.Repeat(" ", widest-runewidth.StringWidth(words[i])))
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}
