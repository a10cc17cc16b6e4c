package cli

import (
	"strings"
	"testing"
)

func TestFlagsMayFollowTheVerb(t *testing.T) {
	flags := New("").Flags()
	for line, want := range map[string]string{
		"ls / --server zk2":                    "--server zk2 ls /",
		"-timeout 5 ls -server=zk2 -s / --tls": "--timeout 5 --server=zk2 --tls ls -s /",
		"@prod set /x @file --quiet":           "--context=prod --quiet set /x @file",
		"set --server zk2 /x -- --server":      "--server zk2 set /x -- --server",
		"ls / @prod":                           "--context=prod ls /",
		"set @prod /x @file":                   "--context=prod set /x @file",
		"create -s /x @file @prod":             "--context=prod create -s /x @file",
		"set --file @file /x @prod":            "--context=prod set --file @file /x",
		"export /x @prod":                      "--context=prod export /x",
		"diff @a @b @prod":                     "--context=prod diff @a @b",
		"multi @file":                          "multi @file",
		"addauth digest @ann:secret":           "addauth digest @ann:secret",
		"find / -name @x":                      "find / -name @x",
		"export /x -- @file":                   "export /x -- @file",
		"-- set /x --server":                   "-- set /x --server",
		"set /x -5 -v 1":                       "set /x -5 -v 1",
		"set /server server":                   "set /server server",
		"create -s -t 5 /x -w":                 "create -s -t 5 /x -w",
		"find / -value --server --context a":   "--context a find / -value --server",
		"get /x -o json --help":                "get /x -o json --help",
		"ls / --server":                        "--server",
	} {
		if got := strings.Join(DoubleDashes(flags, strings.Fields(line)), " "); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}
