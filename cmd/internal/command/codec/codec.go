package codec

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/extensions"
)

// New returns the codec command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "codec", Short: "Retire a codec, so that servers without it serve its subtree",
		Long:    "An ensemble records which codec stores the values of which subtree. See `troupe help custom-builds`.",
		Example: "  troupe codec retire encrypt",
	}
	c.AddCommand(newRetire())
	return c
}

func newRetire() *cobra.Command {
	c := &cobra.Command{
		Use: "retire ID", Short: "Remove the record that a codec owns a subtree", Args: cobra.ExactArgs(1),
		Long: "Lets servers without the codec serve its subtree. No value is converted, so their clients receive the stored form. Export the\n" +
			"subtree first, as `troupe help custom-builds` explains. Stop its clients too: the codec is recorded again if the leader\n" +
			"encodes a later write, or was started with the codec afterward. Requires the admin role.",
		Example: "  troupe codec retire encrypt",
	}
	f := operate.Add(c, true)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		o, err := f.HTTP(cmd)
		if err != nil {
			return err
		}
		if err := f.Confirm(cmd, "Retire the codec "+args[0]+"? Servers without it will serve its values in the stored form."); err != nil {
			return err
		}
		ctx, stop := operate.Context(cmd)
		defer stop()
		r, err := operate.Call(ctx, o, "retiring a codec", extensions.RetireCodec, extensions.RetireRequest{ID: args[0]})
		if err != nil {
			return err
		}
		return f.Print(cmd, r, func(w io.Writer) {
			fmt.Fprintf(w, "retired the codec %s, which owned %s\n", args[0], text.Printable(strings.Join(r.Paths, ", ")))
		})
	}
	return c
}
