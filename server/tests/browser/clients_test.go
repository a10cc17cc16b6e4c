//go:build browser

package browser

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestClientsByAddress checks that grouping by address reveals a host with many connections, and that a click lists its clients.
func TestClientsByAddress(t *testing.T) {
	s := open(t, servertest.Options{})
	first := s.connect()
	s.connect()
	if _, _, err := first.GetW(t.Context(), "/"); err != nil {
		t.Fatal(err)
	}
	id, _ := first.Session()
	s.visit("/console/clients?group=address")
	s.see("2 connections")
	s.click("127.0.0.1")
	s.see("from 127.0.0.1")
	s.fill("Filter clients", id.String())
	s.await(`document.querySelectorAll("tbody tr").length === 1 && location.search.includes("filter=0x")`)
	s.click(id.String())
	s.see("1 watched path")
}

// TestClientsShowMemberAndConsole checks that the list links each client to its member, and identifies the console's own session.
func TestClientsShowMemberAndConsole(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3})
	s.visit("/console/nodes")
	s.see("zookeeper")
	s.click("Clients")
	s.see("127.0.0.1 via the console")
	s.await(`document.querySelector("tbody a[href='/console/member?id=1']")?.innerText === "server 1"`)
}

func TestBusiestSubtrees(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/app", "", "/app/<b>", "", "/app/<b>/deep", "")
	if _, _, err := c.GetW(t.Context(), "/app/<b>/deep"); err != nil {
		t.Fatal(err)
	}
	s.visit("/console/clients")
	s.click("Busiest subtrees")
	s.click("/app/<b>")
	s.see("/app/<b>/deep")
	s.click("Up one level")
	s.see("Below /app ·")
}

func TestEndedSessionsAndDeniedRequests(t *testing.T) {
	s := open(t, servertest.Options{})
	c, readOnly := s.connect(), client.CreateOptions{Mode: client.Ephemeral, ACL: messages.WorldACL(messages.PermRead)}
	if _, err := c.CreateWith(t.Context(), "/<b>lock", nil, readOnly); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(t.Context(), "/<b>lock", nil, -1); err == nil {
		t.Fatal("the ACL allows the write")
	}
	s.visit("/console/clients")
	s.click("Denied requests")
	s.see("WRITE")
	s.see("/<b>lock")
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	s.click("All clients")
	s.click("Ended sessions")
	s.see("Anonymous client at 127.0.0.1")
	s.see("The session was closed")
}

// TestLabelsOfClosedClientsAndDistance replaces the responses, because the real ones depend on timing.
func TestLabelsOfClosedClientsAndDistance(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/clients?group=address")
	eval[bool](s.tab, `window.realFetch = fetch, window.fetch = async (url, options) => {
		const response = await realFetch(url, options);
		const change = {
			"/console/api/clients": {groups: [{name: "10.0.0.1", clients: 0, closed: 7, requests: 1, bytes_in: 1, bytes_out: 1}]},
			"/console/api/actors": {bottleneck: {cause: "distance", reason: "far"}},
		}[url.pathname];
		return change ? Response.json({...await response.json(), ...change}) : response;
	}, true`)
	s.see("0 + 7 closed")
	s.click("Pipeline")
	s.see("Bottleneck: round trip to the followers")
}
