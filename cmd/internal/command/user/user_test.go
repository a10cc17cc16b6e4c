package user

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestPasswordFromAWindowsFile(t *testing.T) {
	cmd := &cobra.Command{}
	cmd.SetIn(strings.NewReader("\ufeffa-password\r\n"))
	if got, err := readPassword(cmd, "amy", true); got != "a-password" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

// Release 0.4 rejects fields that it does not know, without naming them.
func TestNewFlagsOnAnOldServer(t *testing.T) {
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			http.Error(w, "invalid request: use `troupe user`", http.StatusBadRequest)
		}
	}))
	defer old.Close()
	for _, args := range []string{"add a --subtree /a --sealed", "add a --share /b", "add a --share-read /b", "remove a --share /b"} {
		cmd := New()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(append(strings.Fields(args), "--admin", old.URL))
		if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "upgrade all members") {
			t.Errorf("%s: %v", args, err)
		}
	}
}
