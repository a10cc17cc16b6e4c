package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/status"
)

// showActors implements --actors.
func (c *command) showActors(ctx context.Context) error {
	member, err := c.memberID(ctx)
	if err != nil {
		return err
	}
	if c.watch {
		return c.follow(ctx, func() frame { return c.actorsFrame(ctx, member) })
	}
	a, err := c.fetchActors(ctx, member)
	var missing *adminport.NotFoundError
	switch {
	case errors.As(err, &missing):
		return c.reportUnreachable(ctx, err)
	case err != nil:
		return err
	case a.Problem != "" && !c.JSON:
		return errors.New(printable(a.Problem))
	}
	if err := c.Print(c.cmd, a, func(w io.Writer) { c.writeActors(w, a) }); err != nil || a.Problem == "" {
		return err
	}
	return exitDegraded
}

// memberID returns the id of the member on the command line, which may be given by its host. It returns "" if there is none.
func (c *command) memberID(ctx context.Context) (string, error) {
	if _, err := strconv.ParseUint(c.member, 10, 8); err == nil || c.member == "" {
		return c.member, nil
	}
	r, err := c.fetch(ctx)
	if err != nil {
		return "", c.reportUnreachable(ctx, err)
	}
	m, err := find(r, c.member)
	if err != nil {
		return "", err
	}
	return strconv.Itoa(int(m.ID)), nil
}

func (c *command) fetchActors(ctx context.Context, member string) (*status.Actors, error) {
	ctx, cancel := dns.WithTimeout(ctx, reportTimeout)
	defer cancel()
	port, err := adminport.Find(ctx, c.port)
	if err != nil {
		return nil, err
	}
	a := &status.Actors{}
	err = port.Get(ctx, "/actors", url.Values{"member": {cmp.Or(member, "self")}}, a)
	var response *adminport.Error
	if errors.As(err, &response) && response.Status == http.StatusNotFound {
		a = status.UnknownActors(0, fmt.Sprintf("The server at %s runs an early 0.1 build, which does not report actors. "+
			"Upgrade it, or select an upgraded member with --server.", response.Port))
		a.Earlier, err = true, nil
	}
	return a, err
}

// actorsFrame polls the actors once for --watch.
func (c *command) actorsFrame(ctx context.Context, member string) frame {
	a, err := c.fetchActors(ctx, member)
	if err != nil {
		a = status.UnknownActors(0, "No member reports the actors: "+err.Error())
	}
	f := frame{document: a, write: func(w io.Writer) { c.writeActors(w, a) }, line: printable(actorsHeadline(a)) + "\n"}
	f.key = f.line
	if b := a.Bottleneck; b != nil { // the reason has measurements, which change on every poll
		f.key = fmt.Sprint(a.Member, a.State, b.Node, b.Cause)
	}
	return f
}
