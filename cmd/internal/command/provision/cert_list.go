package provision

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
)

// print lists the certificates of holders and CAs. A keystore may have been moved to its machine, so a missing file is not an error.
func (c *certCommand) print(cmd *cobra.Command, holders []holder, cas ...kind) error {
	table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "KIND\tNAME\tEXPIRES\tFILE")
	l, failed := loadLedger(c.dir)
	row := func(label, name, path string) {
		path = filepath.Join(c.dir, path)
		expires := "no file"
		switch cert, err := readCertificate(path); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			expires, failed = "unreadable", errors.Join(failed, err)
		default:
			expires = cert.NotAfter.Format(time.DateOnly)
			if Now().After(cert.NotAfter) {
				expires += " (expired)"
			}
			if l.listed(cert) {
				expires += " (revoked)"
			}
			names := []string{name}
			for _, alias := range alternativeNames(cert) {
				if alias.canonical() != host(name).canonical() {
					names = append(names, string(alias))
				}
			}
			name = strings.Join(names, ",")
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", label, name, expires, path)
	}
	for _, h := range holders {
		row(string(h.kind), h.name, h.path())
	}
	for _, k := range cas {
		row("CA", string(k), filepath.Join(adminDir, k.caFile()))
	}
	return errors.Join(failed, table.Flush())
}
