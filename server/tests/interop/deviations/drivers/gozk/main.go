package main

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
)

var (
	sessions sync.Map
	codes    = map[error]string{zk.ErrConnectionClosed: "-4", zk.ErrNoServer: "-4", zk.ErrBadArguments: "-8", zk.ErrAuthFailed: "-115"}
)

type command struct {
	key, verb, session, argument string
	number                       int
}

func (c command) connect() error {
	conn, events, err := zk.Connect([]string{c.argument}, time.Duration(c.number)*time.Millisecond, zk.WithLogInfo(false))
	if err != nil {
		return err
	}
	sessions.Store(c.session, conn)
	for event := range events {
		if event.State == zk.StateHasSession {
			break
		}
	}
	return nil
}

func (c command) execute() (value []byte, err error) {
	if c.verb == "connect" {
		return nil, c.connect()
	}
	session, _ := sessions.Load(c.session)
	conn := session.(*zk.Conn)
	switch c.verb {
	case "get":
		value, _, err = conn.Get(c.argument)
	case "watch":
		var changed <-chan zk.Event
		if _, _, changed, err = conn.GetW(c.argument); err == nil {
			err = (<-changed).Err
		}
	case "set":
		_, err = conn.Set(c.argument, make([]byte, c.number), -1)
	case "multi":
		_, err = conn.Multi(&zk.SetDataRequest{Path: c.argument, Data: make([]byte, c.number), Version: -1})
	case "auth":
		err = conn.AddAuth("digest", []byte(c.argument))
	}
	return value, err
}

func (c command) serve() {
	value, err := c.execute()
	switch {
	case err == nil:
		fmt.Println(c.key, "ok", string(value))
	case codes[err] != "":
		fmt.Println(c.key, "error", codes[err])
	case strings.HasPrefix(err.Error(), "unknown error"): // the library has no value for such an error
		fmt.Println(c.key, "error unknown")
	default:
		fmt.Println(c.key, "error", err)
	}
}

func main() {
	for {
		var c command
		if _, err := fmt.Scan(&c.key, &c.verb, &c.session, &c.argument, &c.number); err != nil {
			return
		}
		go c.serve()
	}
}
