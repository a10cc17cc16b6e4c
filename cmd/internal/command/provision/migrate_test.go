package provision

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

type fakeResolver map[string][]netip.Addr

func (r fakeResolver) LookupNetIP(_ context.Context, _, name string) ([]netip.Addr, error) {
	if addresses, ok := r[name]; ok {
		return addresses, nil
	}
	return nil, errors.New("no such host")
}

func TestEachHostWithoutAUsableAddressHasAWarning(t *testing.T) {
	loopback := netip.MustParseAddr("127.0.1.1")
	r := fakeResolver{"debian": {loopback}, "both": {loopback, netip.MustParseAddr("::ffff:10.0.0.2")}}
	b := &batch{dir: "out"}
	addresses := b.lookUpHosts([]host{"debian", "both", "unknown", "127.0.0.4"}, r)
	if got := fmt.Sprint(addresses); got != "map[both:[127.0.1.1 10.0.0.2] debian:[127.0.1.1]]" {
		t.Errorf("got the addresses %s", got)
	}
	if len(b.warnings) != 2 || !strings.HasPrefix(b.warnings[0], "debian resolves only to a loopback address") ||
		!strings.HasPrefix(b.warnings[1], "unknown does not resolve") || !strings.HasSuffix(b.warnings[1], "renew unknown --alias IP --dir out") {
		t.Errorf("got the warnings %q", b.warnings)
	}
}
