package console

import "testing"

func TestDefaultName(t *testing.T) {
	for address, want := range map[string]string{
		"[::]:2181": "zk1:2181", "0.0.0.0:2182": "zk1:2182", ":2181": "zk1:2181", "10.0.0.7:2181": "10.0.0.7:2181", "": "zk1",
	} {
		if got := defaultName(address, "zk1"); got != want {
			t.Errorf("defaultName(%q) = %q, want %q", address, got, want)
		}
	}
}
