package commands

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/limited"
)

func editCommand() *Command {
	return &Command{
		Name: "edit", Usage: "path", Least: 1, Most: 1,
		About:   "opens a node's data in $VISUAL or $EDITOR, and saves it unless another client has changed it in the meantime",
		Example: "edit /config/limits",
		Run:     onValidPath(runEdit),
	}
}

// runEdit keeps the temporary file if its contents could not be saved, so that the user's edits are not lost.
func runEdit(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if env.Edit == nil {
		return errors.New("edit requires a terminal; to set the value from a file, use: set " + path + " -file FILE")
	}
	before, stat, err := env.Client.Get(ctx, path)
	if err != nil {
		return err
	}
	file, err := writeDraft(before)
	if err != nil {
		return err
	}
	if err := env.Edit(file); err != nil {
		os.Remove(file)
		return fmt.Errorf("the editor failed, and nothing was saved: %w", err)
	}
	ctx = context.WithoutCancel(ctx) // some editors use Ctrl-C as a key, and this process also receives the signal
	after, err := limited.ReadFile(file, dataMax)
	if err != nil {
		return err
	}
	if !bytes.HasSuffix(before, []byte("\n")) { // editors add a final newline
		after = bytes.TrimSuffix(after, []byte("\n"))
	}
	if bytes.Equal(before, after) {
		os.Remove(file)
		env.warn("nothing has changed")
		return nil
	}
	if isDocument(before) && !json.Valid(after) {
		return fmt.Errorf("nothing was saved: the data was JSON, but the new text is not valid JSON; your edits are in %s", file)
	}
	stored, err := env.Client.Set(ctx, path, after, stat.Version)
	if err != nil {
		if errors.Is(err, messages.ErrBadVersion) && !byStage(err) {
			return fmt.Errorf("nothing was saved: another client has changed %s in the meantime; your edits are in %s", path, file)
		}
		return fmt.Errorf("%w\nyour edits are in %s", &explained{blameSize(err, after)}, file)
	}
	os.Remove(file)
	return env.showChanged(path, stored, false)
}

// isDocument reports whether data is a JSON object or array. A bare number or word may be valid JSON only by accident.
func isDocument(data []byte) bool {
	text := bytes.TrimSpace(data)
	return len(text) > 0 && (text[0] == '{' || text[0] == '[') && json.Valid(text)
}

// writeDraft writes the data to a file that only its owner can read.
func writeDraft(data []byte) (string, error) {
	f, err := os.CreateTemp("", "troupe-edit-*")
	if err != nil {
		return "", err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		os.Remove(f.Name())
		return "", err
	}
	return f.Name(), nil
}
