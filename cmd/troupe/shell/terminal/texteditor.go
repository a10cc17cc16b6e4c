package terminal

import (
	"cmp"
	"os"
	"os/exec"
)

// RunEditor opens a file in the user's text editor and waits for the editor to exit.
func RunEditor(file string) error {
	name := cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), "vi")
	editor := exec.Command("sh", "-c", "exec "+name+` "$1"`, "edit", file) // the variables may include options
	editor.Stdin, editor.Stdout, editor.Stderr = os.Stdin, os.Stdout, os.Stderr
	return editor.Run()
}
